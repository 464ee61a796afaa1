import { useState } from "preact/hooks"
import { AskError, change } from "../net/ask.ts"
import { useDoing } from "../parts/action.tsx"
import { Notice } from "../parts/notice.tsx"
import { Difference } from "./difference.tsx"
import { Editor } from "./editor.tsx"
import type { ComposeMessage } from "./messages.ts"
import { parseMessages, parseVariables } from "./messages.ts"

/** Deploys a compose file, and shows what the parser says at its lines. */
export function DeployForm({ name, compose, variables, onDeployed }: {
  name: string, compose: string, variables: string[], onDeployed: () => void
}) {
  const [text, setText] = useState(compose)
  const [values, setValues] = useState(variables.map(variable => `${variable}=\n`).join(""))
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
      if (!given) throw new Error("Each line under Variables must have the form NAME=VALUE.")
      try {
        const answer = await change<{ warnings: string[] }>("PUT", `/v1/stacks/${encodeURIComponent(name)}`,
          { compose: text, variables: given })
        setMessages(parseMessages(answer.warnings.join("\n")))
      } catch (error) {
        if (!(error instanceof AskError) || error.status !== 400) throw error
        setMessages(parseMessages(error.message))
        return
      }
      setDone(true)
      onDeployed()
    })
  }
  return <form onSubmit={deploy}>
    <Editor label={`Compose file of ${name || "the new stack"}`} value={text} messages={messages} onInput={edit} />
    <Difference before={compose} after={text} />
    <details open={variables.length > 0}>
      <summary>Variables</summary>
      <p class="hint">Values for <code>{"${NAME}"}</code> in the compose file, one NAME=VALUE per line. Stored values are never shown, so enter
        them again for each deploy.</p>
      <textarea aria-label="Variables, one NAME=VALUE per line" class="variables" rows={Math.max(3, variables.length)} value={values}
        spellcheck={false} onInput={event => setValues(event.currentTarget.value)} />
    </details>
    {doing.error && <Notice tone="bad">{doing.error}</Notice>}
    <div class="actions">
      <button class="primary" disabled={doing.isBusy || name === ""}>{doing.isBusy ? "Deploying …" : "Deploy"}</button>
      <span role="status" class="hint">{isDone ? "Deployed" : text === compose ? "" : "Not deployed"}</span>
    </div>
  </form>
}
