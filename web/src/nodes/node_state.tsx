import type { NodeRow } from "../net/container.ts"
import { Badge } from "../parts/badge.tsx"

/** Whether a node may run containers, in a word. */
export function NodeState({ node }: { node: NodeRow }) {
  if (!node.reachable) return <Badge tone="bad">unreachable</Badge>
  return node.fenced ? <Badge tone="wait">fenced</Badge> : <Badge tone="good">ready</Badge>
}
