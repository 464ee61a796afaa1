import type { NodeRow, Ready } from "../net/container.ts"
import { NodeState } from "../nodes/node_state.tsx"
import { Table } from "../parts/table.tsx"
import { agoText } from "../text/time.ts"

/** A node that is open has seen a quorum within its fence timeout; only the one that answers tells more of itself. */
function quorumOf(node: NodeRow, ready: Ready): string {
  if (node.name === ready.node) return ready.quorum ? "yes" : "no"
  return node.reachable && !node.fenced ? "yes" : "unknown"
}

/** What the leader hears of each node, and whether that node lets containers run. */
export function Probes({ nodes, ready }: { nodes: NodeRow[], ready: Ready }) {
  return <Table caption="Nodes" rows={nodes} keyOf={node => node.name} empty="No nodes yet."
    columns={[
      { title: "node", kind: "name", show: node => <>{node.name}{node.leader && <span class="hint"> leader</span>}</> },
      { title: "status", show: node => <NodeState node={node} /> },
      { title: "quorum", show: node => quorumOf(node, ready) },
      { title: "last probe response", kind: "number", show: node => agoText(node.last_probe) },
      { title: "problem", kind: "wide", show: node => node.problem },
    ]} />
}
