import { useState } from "preact/hooks"
import { change } from "../net/ask.ts"
import type { FailoverSettingsChange, Settings } from "../net/container_api.ts"
import { useDoing } from "../parts/action.tsx"
import { Notice } from "../parts/notice.tsx"
import type { Draft, FieldName } from "./rules.ts"
import { brokenRules, DURATIONS } from "./rules.ts"
import { TimingChart } from "./timing_chart.tsx"

const MEANINGS: Record<FieldName, string> = {
  probe_interval: "How often the leader probes each node",
  fence_timeout: "Time without quorum before a node stops its containers",
  node_timeout: "Time without a probe response before a node's instances move",
  stop_grace: "Default time for a container to stop before it is killed. Until you set it, stacks with the compose defaults have a shorter one",
  drive_timeout: "How long containers keep running while a drive stalls on all nodes",
}

function DurationField({ name, value, broken, onInput }: {
  name: FieldName, value: string, broken: string | undefined, onInput: (value: string) => void
}) {
  return <div class="field">
    <label for={name}>{name}</label>
    <input id={name} value={value} onInput={event => onInput(event.currentTarget.value)} spellcheck={false}
      autocomplete="off" aria-invalid={broken !== undefined} aria-describedby={`${name}-tells`} />
    <span id={`${name}-tells`} class={broken ? "broken" : "hint"}>{broken ?? MEANINGS[name]}</span>
  </div>
}

/** The graces that differ from `stop_grace`. An edited `stop_grace` also applies to stacks with the compose defaults. */
function otherGraces({ graces, stop_grace, compose_stop_grace }: Settings, edited: Partial<Draft>): Settings["graces"] {
  if (compose_stop_grace === stop_grace || edited.stop_grace !== undefined) return graces
  return [...graces, { service: "Stacks with the compose defaults", stop_grace: compose_stop_grace }]
}

function draftOf({ probe_interval, fence_timeout, node_timeout, stop_grace, drive_timeout, handover }: Settings): Draft {
  return { probe_interval, fence_timeout, node_timeout, stop_grace, handover, drive_timeout }
}

/** The settings in force, to be edited; the drawing below shows what is typed before it is saved. */
export function SettingsForm({ settings: heard }: { settings: Settings }) {
  const [edited, setEdited] = useState<Partial<Draft>>({})
  const [saved, setSaved] = useState<Settings>()
  const doing = useDoing()
  const settings = saved && saved.version > heard.version ? saved : heard // The next answer is a second away.
  const running = draftOf(settings)
  const draft = { ...running, ...edited }
  const broken = brokenRules(draft)
  const isBroken = Object.keys(broken).length > 0
  const isChanged = Object.entries(draft).some(([name, value]) => running[name as keyof Draft] !== value)

  const save = (event: Event) => {
    event.preventDefault()
    void doing.run(async () => {
      setSaved(await change<Settings>("PUT", "/v1/settings/failover", edited satisfies FailoverSettingsChange))
      setEdited({})
    })
  }
  return <>
    <form class="settings" onSubmit={save}>
      {DURATIONS.map(name =>
        <DurationField name={name} value={draft[name]} broken={broken[name]}
          onInput={value => setEdited({ ...edited, [name]: value })} />)}
      {draft.drive_timeout !== undefined &&
        <DurationField name="drive_timeout" value={draft.drive_timeout} broken={broken.drive_timeout}
          onInput={drive_timeout => setEdited({ ...edited, drive_timeout })} />}
      <div class="field">
        <label for="handover">handover</label>
        <select id="handover" value={draft.handover} aria-describedby="handover-tells"
          onChange={event => setEdited({ ...edited, handover: event.currentTarget.value as Draft["handover"] })}>
          <option value="safe">safe</option>
          <option value="prompt">prompt</option>
        </select>
        <span id="handover-tells" class="hint">With safe, a writer to a replicated drive waits until its old container has stopped</span>
      </div>
      <div class="actions">
        <button class="primary" disabled={!isChanged || isBroken || doing.isBusy}>Save for the whole cluster</button>
        <button type="button" disabled={!isChanged || doing.isBusy} onClick={() => setEdited({})}>Discard changes</button>
        <span role="status" class="hint">
          {isChanged ? "Not saved" : saved?.version === settings.version ? "Saved and applied" : "No unsaved changes"}
        </span>
      </div>
      {doing.error && <Notice tone="bad">{doing.error}</Notice>}
    </form>
    <TimingChart draft={draft} graces={otherGraces(settings, edited)} />
  </>
}
