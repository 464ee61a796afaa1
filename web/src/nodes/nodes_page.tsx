import { useState } from "preact/hooks"
import type { NodeList } from "../net/container_api.ts"
import { useLive } from "../net/live.ts"
import { linkTo } from "../net/route.ts"
import { Empty, Notice } from "../parts/notice.tsx"
import { Table } from "../parts/table.tsx"
import { NodeUsage } from "../stats/usage.tsx"
import { agoText } from "../text/time.ts"
import { DriveTable } from "./drive_table.tsx"
import { drivesText } from "./drives.ts"
import { NodeState } from "./node_state.tsx"
import { takeRemovalWarnings } from "./removal.ts"
import { StorageStatus } from "./storage_status.tsx"

export function NodesPage() {
  const { data, error } = useLive<NodeList>("/v1/nodes")
  const [ofRemoval] = useState(takeRemovalWarnings)
  const warnings = [...new Set([...ofRemoval, ...data?.warnings ?? []])]
  return <>
    <h1>Nodes</h1>
    {warnings.map(warning => <Notice tone="wait" title="Warning: ">{warning}</Notice>)}
    {data ? <Table caption="Nodes" rows={data.nodes} keyOf={node => node.name} empty="No nodes yet."
      columns={[
        { title: "node", kind: "name", show: node => <a href={linkTo("nodes", node.name)}>{node.name}</a> },
        { title: "status", show: node => <NodeState node={node} /> },
        { title: "role", show: node => node.leader ? <>{node.role}, leader</> : node.role },
        { title: "availability", show: node => node.availability },
        { title: "instances", kind: "number", show: node => node.instance_count },
        { title: "last probe", kind: "number", show: node => agoText(node.last_probe) },
        { title: "drives", show: node => drivesText(node.drives) },
        { title: "problem", kind: "prose", show: node => node.problem },
      ]} /> : <Empty error={error} />}
    {data && <StorageStatus />}
    {data && <DriveTable />}
    {data && <NodeUsage />}
  </>
}
