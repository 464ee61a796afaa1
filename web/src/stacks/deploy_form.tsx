import { useEffect, useState } from "preact/hooks"
import { AskError, change } from "../net/ask.ts"
import { useDoing } from "../parts/action.tsx"
import { Notice } from "../parts/notice.tsx"
import { Difference } from "./difference.tsx"
import { Editor } from "./editor.tsx"
import type { ComposeMessage, Diagnostic } from "./messages.ts"
import { locateMessages, parseVariables } from "./messages.ts"

/** Deploys a compose file, and shows what the parser says at its lines. */
export function DeployForm({ name, compose, variables, onDeployed }: {
  name: string, compose: string, variables: string[], onDeployed: () => void
}) {
  const [edited, setText] = useState<string>()
  const text = edited ?? compose // An unedited file follows deploys and rollbacks by other clients.
  useEffect(() => {
    if (edited === compose) setText(undefined)
  }, [edited, compose])
  const [values, setValues] = useState("")
  const [messages, setMessages] = useState<ComposeMessage[]>([])
  const [isDone, setDone] = useState(false)
  const doing = useDoing()
  const edit = (next: string) => {
    setDone(false)
    setText(next)
  }
  const deploy = (event: Event) => {
    event.preventDefault()
    void doing.run(async () => {
      setDone(false)
      setMessages([])
      const given = parseVariables(values)
      if (!given) throw new Error("Each line under Variables must have the form NAME=VALUE or unset NAME.")
      try {
        const answer = await change<{ warnings: string[], diagnostics?: Diagnostic[] }>("PUT", `/v1/stacks/${encodeURIComponent(name)}`,
          { compose: text, variables: given, keep_inputs: true })
        setMessages(locateMessages("warning", answer.warnings, answer.diagnostics))
      } catch (error) {
        if (!(error instanceof AskError) || error.status !== 400) throw error
        const { diagnostics } = error.body as { diagnostics?: Diagnostic[] }
        setMessages(locateMessages("error", error.message.split("\n"), diagnostics))
        return
      }
      setValues("")
      setDone(true)
      onDeployed()
    })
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
    <div class="actions">
      <button class="primary" disabled={doing.isBusy || name === ""}>{doing.isBusy ? "Deploying …" : "Deploy"}</button>
      <span role="status" class="hint">{isDone ? "Deployed" : text === compose ? "" : "Not deployed"}</span>
    </div>
  </form>
}
