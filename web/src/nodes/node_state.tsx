import type { Node } from "../net/container_api.ts"
import { Badge } from "../parts/badge.tsx"
import { useStatus } from "../status/use_status.ts"

/** Whether a node may run containers, in a word. */
export function NodeState({ node }: { node: Node }) {
  if (useStatus()?.quorum === false) return <Badge tone="wait">unknown</Badge>
  if (!node.reachable) return <Badge tone="bad">unreachable</Badge>
  return node.fenced ? <Badge tone="wait">fenced</Badge> : <Badge tone="good">ready</Badge>
}
