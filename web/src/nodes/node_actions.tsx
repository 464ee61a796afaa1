import type { ComponentChildren } from "preact"
import { useState } from "preact/hooks"
import { change } from "../net/ask.ts"
import type { DownConfirmation, Node, NodeChange } from "../net/container_api.ts"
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
const set = (body: NodeChange) => (name: string) => change("PUT", pathOf(name), body)

const DRAIN: Action = { title: "Drain", button: "Drain", run: set({ availability: "drained" }),
  tells: "All instances on this node stop and move to other nodes. The node gets no new instances until you activate it." }
const PAUSE: Action = { title: "Pause", button: "Pause", run: set({ availability: "paused" }),
  tells: "Instances on this node keep running. The node gets no new instances until you activate it." }
const ACTIVATE: Action = { title: "Activate", button: "Activate", run: set({ availability: "active" }),
  tells: "The node can get new instances again. Instances that moved to other nodes do not move back automatically." }
const CONFIRM_DOWN: Action = { title: "Confirm down", button: "Confirm that the node is down", isDanger: true, confirms: true,
  run: name => change("POST", `${pathOf(name)}/confirm-down`, { confirm: name } satisfies DownConfirmation),
  tells: "The cluster stops waiting for this node's containers and starts their replacements. Check first that the machine is powered off. " +
    "If the containers are still running, two copies will write to the same drive." }
const REMOVE: Action = { title: "Remove", button: "Remove permanently", isDanger: true, confirms: true,
  run: async name => {
    await removeNode(pathOf(name))
    go("nodes")
  },
  tells: "The node leaves the cluster permanently, and its instances move to other nodes. To use the machine again, join it as a new node." }

function actionsFor(node: Node): Action[] {
  const own = node.availability === "active" ? [DRAIN, PAUSE] : node.availability === "paused" ? [ACTIVATE, DRAIN] : [ACTIVATE]
  return [...own, ...(node.reachable ? [] : [CONFIRM_DOWN]), REMOVE]
}

export function NodeActions({ node }: { node: Node }) {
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
        <label for="typed">Type the node's name ({node.name}) to confirm</label>
        <input id="typed" value={typed} onInput={event => setTyped(event.currentTarget.value)} spellcheck={false} autocomplete="off" />
      </div>}
    </Dialog>}
  </span>
}
