import { InstanceTable } from "../instances/instance_table.tsx"
import type { WholeNode } from "../net/container.ts"
import { useLive } from "../net/live.ts"
import { linkTo } from "../net/route.ts"
import { Facts } from "../parts/facts.tsx"
import { Empty } from "../parts/notice.tsx"
import { prose } from "../parts/prose.tsx"
import { NodeUsage } from "../stats/usage.tsx"
import { rounded } from "../text/duration.ts"
import { agoText, bytesText } from "../text/time.ts"
import { drivesText } from "./drives.ts"
import { NodeActions } from "./node_actions.tsx"
import { NodeState } from "./node_state.tsx"

function guardText({ guard, guard_stops_in }: WholeNode): string {
  if (!guard) return "not running, so this node cannot run instances that write to a replicated drive"
  return guard_stops_in ? `running; stops containers in ${rounded(guard_stops_in)} unless quorum is confirmed again` : "running"
}

export function NodePage({ name }: { name: string }) {
  const { data: node, error } = useLive<WholeNode>(`/v1/nodes/${encodeURIComponent(name)}`)
  return <>
    <header class="bar">
      <h1><a href={linkTo("nodes")}>Nodes</a> / {name}</h1>
      {node && <NodeActions node={node} />}
    </header>
    {node ? <>
      <Facts facts={[
        ["status", <NodeState node={node} />],
        ["problem", prose(node.problem)],
        ["role", node.leader ? `${node.role}, leader` : node.role],
        ["availability", node.availability],
        ["last probe response", agoText(node.last_probe)],
        ["quorum last confirmed", node.quorum_age && `${rounded(node.quorum_age)} ago`],
        ["guard", guardText(node)],
        ["Docker", node.docker ? "responding" : "not responding"],
        ["failover settings", node.keeps_newest_settings ? "up to date" : "still using an older version"],
        ["drives", drivesText(node.drives)],
        ["labels", Object.entries(node.labels).map(([key, value]) => `${key}=${value}`).join(", ")],
        ["machine", `${node.hostname}, ${node.cpus} CPUs, ${bytesText(node.memory_bytes)}`],
        ["address", node.address],
        ["build", node.build],
      ]} />
      <NodeUsage only={name} />
      <h2>Instances</h2>
      <InstanceTable instances={node.instances} empty="No instances run on this node." />
    </> : <Empty error={error} />}
  </>
}
