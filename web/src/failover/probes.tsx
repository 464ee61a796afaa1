import type { Node, Readiness } from "../net/container_api.ts"
import { NodeState } from "../nodes/node_state.tsx"
import { Table } from "../parts/table.tsx"
import { agoText } from "../text/time.ts"

/** A node that is open has seen a quorum within its fence timeout; only the one that answers tells more of itself. */
function quorumOf(node: Node, ready: Readiness): string {
  if (node.name === ready.node) return ready.quorum ? "yes" : "no"
  return node.reachable && !node.fenced ? "yes" : "unknown"
}

/** What the leader hears of each node, and whether that node lets containers run. */
export function Probes({ nodes, ready }: { nodes: Node[], ready: Readiness }) {
  return <Table caption="Nodes" rows={nodes} keyOf={node => node.name} empty="No nodes yet."
    columns={[
      { title: "node", kind: "name", show: node => <>{node.name}{node.leader && <span class="hint"> leader</span>}</> },
      { title: "status", show: node => <NodeState node={node} /> },
      { title: "quorum", show: node => quorumOf(node, ready) },
      { title: "last probe response", kind: "number", show: node => agoText(node.last_probe) },
      { title: "problem", kind: "prose", show: node => node.problem },
    ]} />
}
