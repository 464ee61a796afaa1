import { useState } from "preact/hooks"
import { change } from "../net/ask.ts"
import type { Instance, InstanceMove, Node } from "../net/container_api.ts"
import { useLive } from "../net/live.ts"
import { useDoing } from "../parts/action.tsx"
import { Dialog } from "../parts/dialog.tsx"

function whyNot(node: Node): string {
  if (!node.reachable) return " (unreachable)"
  return node.availability === "active" ? "" : ` (${node.availability})`
}

/** Has an instance run elsewhere, after telling what that stops. */
export function MoveDialog({ instance: listed, nodes, to, onClose }: {
  instance: Instance, nodes: Node[], to?: string | undefined, onClose: () => void
}) {
  const path = `/v1/instances/${encodeURIComponent(listed.id)}`
  const instance = useLive<Instance>(path).data ?? listed // It alone says who goes along.
  const others = nodes.filter(node => node.name !== instance.node)
  const [target, setTarget] = useState(to ?? others.find(node => whyNot(node) === "")?.name ?? "")
  const [leavesVolumes, setLeavesVolumes] = useState(false)
  const doing = useDoing()
  const together = (instance.moves_with ?? []).filter(id => id !== instance.id)

  const move = () => doing.run(async () => {
    await change("POST", `${path}/move`, { to: target, leave_volumes: leavesVolumes } satisfies InstanceMove)
    onClose()
  })
  return <Dialog title={`Move ${instance.id}`} action="Move" isReady={target !== ""} doing={doing} onAgree={move} onClose={onClose}>
    <div class="field">
      <label for="move-to">target node</label>
      <select id="move-to" value={target} onChange={event => setTarget(event.currentTarget.value)}>
        {others.map(node => <option value={node.name} disabled={whyNot(node) !== ""}>{node.name}{whyNot(node)}</option>)}
      </select>
    </div>
    <ol class="plan">
      {instance.node !== null && <li>{[instance.id, ...together].join(", ")} {together.length > 0 ? "stop" : "stops"} on {instance.node}.</li>}
      <li>Once {together.length > 0 ? "they have" : "it has"} stopped, {together.length > 0 ? "they start" : "it starts"} on {target || "the new node"}.</li>
    </ol>
    {together.length > 0 && <p class="hint">These instances share a local volume or a single-node network, so they must run on the same node.</p>}
    <label class="check">
      <input type="checkbox" checked={leavesVolumes} onChange={event => setLeavesVolumes(event.currentTarget.checked)} />
      Leave local volumes on the old node and start with empty volumes
    </label>
  </Dialog>
}
