import type { Deploy, VolumeOutcome } from "../net/container_api.ts"
import type { Tone } from "../parts/badge.tsx"
import { Badge } from "../parts/badge.tsx"
import { visible } from "../text/visible.ts"

const FIELDS = [
  { field: "new_volumes", flag: "--new-volume", hint: "These volumes start empty. Their existing data is kept as a retired copy." },
  { field: "adopt_volumes", flag: "--adopt-volume", hint: "These volumes use the data that a node already has. NAME=NODE selects one copy." },
  { field: "allow_foreign_writers", flag: "--allow-foreign-writers", hint: "Containers outside the cluster may keep writing to these volumes." },
] as const

/** The text of each input, by the name of its field in the request. */
export type Choices = Partial<Record<typeof FIELDS[number]["field"], string>>

/** The fields of a deploy or start request. Empty inputs are left out. */
export function choiceFields(choices: Choices): Pick<Deploy, keyof Choices> {
  const lists = FIELDS.map(({ field }) => [field, (choices[field] ?? "").split(/[\s,]+/).filter(Boolean)] as const)
  return Object.fromEntries(lists.filter(([, names]) => names.length > 0))
}

/** The inputs for the flags that a refusal names. */
export function VolumeChoices({ id, choices, onInput }: { id: string, choices: Choices, onInput: (choices: Choices) => void }) {
  return <fieldset class="volume-choices">
    <legend>Volume choices</legend>
    <p class="hint">Enter volume names, separated by spaces. They are not stored with the stack.</p>
    {FIELDS.map(({ field, flag, hint }) => <div class="field" key={field}>
      <label for={`${id}-${field}`}>{flag}</label>
      <input id={`${id}-${field}`} value={choices[field] ?? ""} spellcheck={false} autocomplete="off" aria-describedby={`${id}-${field}-hint`}
        onInput={event => onInput({ ...choices, [field]: event.currentTarget.value })} />
      <span class="hint" id={`${id}-${field}-hint`}>{hint}</span>
    </div>)}
  </fieldset>
}

const TONES: Record<string, Tone> = { kept: "good", adopted: "good", missing: "bad" }

export function VolumeOutcomes({ outcomes }: { outcomes: VolumeOutcome[] | undefined }) {
  if (!outcomes?.length) return null
  return <ul class="volume-outcomes" aria-label="Effect on volumes">
    {outcomes.map(({ name, action, text }) =>
      <li><Badge tone={TONES[action] ?? "wait"}>{action}</Badge> <b>{visible(name)}</b>: {visible(text)}</li>)}
  </ul>
}
