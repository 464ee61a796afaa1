import { useEffect, useState } from "preact/hooks"
import { AskError, change, isConflict } from "../net/ask.ts"
import type { Deploy, DeployResult, Diagnostic } from "../net/container_api.ts"
import { useDoing } from "../parts/action.tsx"
import { Notice } from "../parts/notice.tsx"
import type { Choices } from "../volumes/volume_choices.tsx"
import { choiceFields, VolumeChoices, VolumeOutcomes } from "../volumes/volume_choices.tsx"
import { Difference } from "./difference.tsx"
import { Editor } from "./editor.tsx"
import type { ComposeMessage } from "./messages.ts"
import { locateMessages, parseVariables } from "./messages.ts"

function Effects({ result: { change: preview, refusal, volumes } }: { result: DeployResult }) {
  if (refusal !== undefined) return <Notice tone="bad" title="The deploy would be refused: ">{refusal}</Notice>
  return <>
    {preview !== undefined && <Notice tone="good" title="Preview: ">
      {preview === "new" ? "the stack is new." : preview === "none" ? "the stack's definition is unchanged." : "the stack changes."}
    </Notice>}
    <VolumeOutcomes outcomes={volumes} />
  </>
}

/** Deploys a compose file, and shows what the parser says at its lines. */
export function DeployForm({ name, compose, variables, onDeployed }: {
  name: string, compose: string, variables: string[], onDeployed: (hasVolumeLines: boolean) => void
}) {
  const [edited, setText] = useState<string>()
  const text = edited ?? compose // An unedited file follows deploys and rollbacks by other clients.
  useEffect(() => {
    if (edited === compose) setText(undefined)
  }, [edited, compose])
  const [values, setValues] = useState("")
  const [messages, setMessages] = useState<ComposeMessage[]>([])
  const [isDone, setDone] = useState(false)
  const [result, setResult] = useState<DeployResult>()
  const [choices, setChoices] = useState<Choices>() // Undefined until a refusal.
  const doing = useDoing()
  const edit = (next: string) => {
    setDone(false)
    setResult(undefined)
    setText(next)
  }
  const send = (isPreview: boolean) => doing.run(async () => {
    setDone(false)
    setMessages([])
    setResult(undefined)
    const given = parseVariables(values)
    if (!given) throw new Error("Each line under Variables must have the form NAME=VALUE or unset NAME.")
    try {
      const answer = await change<DeployResult>("PUT", `/v1/stacks/${encodeURIComponent(name)}`, {
        compose: text, variables: given, keep_inputs: true, ...choiceFields(choices ?? {}), ...(isPreview ? { dry_run: true } : {}),
      } satisfies Deploy)
      setMessages(locateMessages("warning", answer.warnings, answer.diagnostics))
      setResult(answer)
      if (answer.refusal !== undefined) setChoices(choices ?? {})
      if (isPreview) return
      setValues("")
      setChoices(undefined) // A second deploy with --new-volume would replace the data again.
      setDone(true)
      onDeployed((answer.volumes ?? []).length > 0)
    } catch (error) {
      if (isConflict(error)) setChoices(choices ?? {})
      if (!(error instanceof AskError) || error.status !== 400) throw error
      const { diagnostics } = error.body as { diagnostics?: Diagnostic[] }
      setMessages(locateMessages("error", error.message.split("\n"), diagnostics))
    }
  })
  const deploy = (event: Event) => {
    event.preventDefault()
    void send(false)
  }
  return <form onSubmit={deploy}>
    <Editor label={`Compose file of ${name || "the new stack"}`} value={text} messages={messages} onInput={edit} />
    <Difference before={compose} after={text} />
    <details open={variables.length > 0}>
      <summary>Variables</summary>
      <p class="hint">Values for <code>{"${NAME}"}</code> in the compose file, one NAME=VALUE per line.</p>
      {variables.length > 0 && <p class="hint variable-names">These variables keep their stored values unless you enter a new value
        or <code>unset NAME</code>: {variables.join(", ")}</p>}
      <textarea aria-label="Variables, one NAME=VALUE per line" class="variables" rows={3} value={values}
        spellcheck={false} onInput={event => setValues(event.currentTarget.value)} />
    </details>
    {doing.error && <Notice tone="bad">{doing.error}</Notice>}
    {result && <Effects result={result} />}
    {choices && <VolumeChoices id="deploy" choices={choices} onInput={setChoices} />}
    <div class="actions">
      <button class="primary" disabled={doing.isBusy || name === ""}>{doing.isBusy ? "Working …" : "Deploy"}</button>
      <button type="button" disabled={doing.isBusy || name === ""} onClick={() => void send(true)}>Preview</button>
      <span role="status" class="hint">{isDone ? "Deployed" : text === compose ? "" : "Not deployed"}</span>
    </div>
  </form>
}
