import type { ComponentChildren } from "preact"
import { useState } from "preact/hooks"
import { change } from "../net/ask.ts"
import type { NodeRow } from "../net/container.ts"
import { go } from "../net/route.ts"
import { useDoing } from "../parts/action.tsx"
import { Dialog } from "../parts/dialog.tsx"
import { removeNode } from "./removal.ts"

interface Action {
  title: string
  button: string
  isDanger?: boolean
  confirms?: boolean // The node's name has to be typed.
  tells: ComponentChildren
  run: (name: string) => Promise<unknown>
}

const pathOf = (name: string) => `/v1/nodes/${encodeURIComponent(name)}`
const set = (body: object) => (name: string) => change("PUT", pathOf(name), body)

const DRAIN: Action = { title: "Drain", button: "Drain", run: set({ availability: "drained" }),
  tells: "All that runs there stops and goes elsewhere. Nothing new comes until you activate it." }
const PAUSE: Action = { title: "Pause", button: "Pause", run: set({ availability: "paused" }),
  tells: "What runs there goes on. Nothing new comes until you activate it." }
const ACTIVATE: Action = { title: "Activate", button: "Activate", run: set({ availability: "active" }),
  tells: "It may have new work. What was moved away does not come back by itself." }
const CONFIRM_DOWN: Action = { title: "Confirm that it is off", button: "It is off", isDanger: true, confirms: true,
  run: name => change("POST", `${pathOf(name)}/confirm-down`, { confirm: name }),
  tells: "Nobody waits for its containers any more. If they still run, two copies write to the same drive: look at the machine first." }
const REMOVE: Action = { title: "Remove", button: "Remove for good", isDanger: true, confirms: true,
  run: async name => {
    await removeNode(pathOf(name))
    go("nodes")
  },
  tells: "It leaves the cluster for good, and what it ran goes elsewhere. It can only come back by joining again." }

function actionsFor(node: NodeRow): Action[] {
  const own = node.availability === "active" ? [DRAIN, PAUSE] : node.availability === "paused" ? [ACTIVATE, DRAIN] : [ACTIVATE]
  return [...own, ...(node.reachable ? [] : [CONFIRM_DOWN]), REMOVE]
}

export function NodeActions({ node }: { node: NodeRow }) {
  const [action, setAction] = useState<Action>()
  const [typed, setTyped] = useState("")
  const doing = useDoing()
  const open = (next: Action) => {
    doing.clear()
    setTyped("")
    setAction(next)
  }
  return <span class="actions">
    {actionsFor(node).map(one => <button onClick={() => open(one)}>{one.title} …</button>)}
    {action && <Dialog title={`${action.title}: ${node.name}`} action={action.button} isDanger={action.isDanger ?? false}
      isReady={!action.confirms || typed === node.name} doing={doing} onClose={() => setAction(undefined)}
      onAgree={() => doing.run(async () => {
        await action.run(node.name)
        setAction(undefined)
      })}>
      <p>{action.tells}</p>
      {action.confirms && <div class="field">
        <label for="typed">Type the node's name, {node.name}</label>
        <input id="typed" value={typed} onInput={event => setTyped(event.currentTarget.value)} spellcheck={false} autocomplete="off" />
      </div>}
    </Dialog>}
  </span>
}
