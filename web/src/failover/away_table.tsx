import { useState } from "preact/hooks"
import { MoveDialog } from "../instances/move_dialog.tsx"
import type { Event, InstanceList, Node } from "../net/container_api.ts"
import { Table } from "../parts/table.tsx"
import type { Away } from "./away.ts"
import { awayFrom } from "./away.ts"

/** What a failover moved away, each with the way back. */
export function AwayTable({ events, instances, nodes }: { events: Event[], instances: InstanceList, nodes: Node[] }) {
  const [moving, setMoving] = useState<Away>()
  const canTake = (name: string) => nodes.some(node => node.name === name && node.reachable && !node.fenced)
  return <>
    <Table caption="Instances moved by a failover" rows={awayFrom(events, instances.instances)}
      keyOf={away => away.instance.id} empty="No instances to move back."
      columns={[
        { title: "instance", kind: "name", show: ({ instance }) => instance.id },
        { title: "current node", show: ({ instance }) => instance.node },
        { title: "original node", show: ({ from }) => from },
        { title: "action", show: away => canTake(away.from)
          ? <button onClick={() => setMoving(away)}>Move back<span class="unseen"> {away.instance.id} to {away.from}</span></button>
          : <span class="hint">node {away.from} is unavailable</span> },
      ]} />
    {moving && <MoveDialog instance={moving.instance} nodes={nodes} to={moving.from} onClose={() => setMoving(undefined)} />}
  </>
}
