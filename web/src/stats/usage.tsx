import type { ClusterStats, InstanceStats, NodeStats, StackStats } from "../net/container_api.ts"
import { useLive } from "../net/live.ts"
import { stackPath } from "../net/operations.ts"
import { linkTo } from "../net/route.ts"
import { Empty } from "../parts/notice.tsx"
import type { Column } from "../parts/table.tsx"
import { Table } from "../parts/table.tsx"
import { Warnings } from "../parts/warnings.tsx"
import { bytesText } from "../text/time.ts"

const POLL_MS = 5000 // Each request involves other nodes and their Docker daemons.
const TIMEOUT_MS = 20_000 // The node itself waits up to 10 seconds for the others.
const UNKNOWN = "–"

const USAGE_COLUMNS: Column<InstanceStats | NodeStats>[] = [
  { title: "CPU", kind: "number", show: ({ cpu_percent: cpu }) => cpu === null ? UNKNOWN : `${cpu.toFixed(1)} %` },
  { title: "memory", kind: "number", show: ({ memory_bytes: bytes }) => bytes === null ? UNKNOWN : bytesText(bytes) },
  { title: "memory limit", kind: "number", show: ({ memory_limit_bytes: bytes }) => bytes ? bytesText(bytes) : UNKNOWN },
  { title: "restarts", kind: "number", show: usage => usage.restarts ?? UNKNOWN },
]

export function StackUsage({ stack }: { stack: string }) {
  const { data, error } = useLive<StackStats>(`${stackPath(stack)}/stats`, POLL_MS, TIMEOUT_MS)
  if (!data) return <Empty error={error} />
  return <>
    <Warnings warnings={data.warnings} />
    <p class="hint">A CPU use of 100 % is one core.</p>
    <Table caption="Resource use" rows={data.instances} keyOf={row => row.id} empty="This stack has no instances."
      columns={[
        { title: "instance", kind: "name", show: row => <a href={linkTo("instances", row.id)}>{row.id}</a> },
        { title: "node", show: row => row.node && <a href={linkTo("nodes", row.node)}>{row.node}</a> },
        ...USAGE_COLUMNS,
      ]} />
  </>
}

/** The resource use of the cluster's containers on each node, or only on the node `only`. */
export function NodeUsage({ only }: { only?: string }) {
  const { data, error } = useLive<ClusterStats>("/v1/stats", POLL_MS, TIMEOUT_MS)
  const rows = data?.nodes.filter(node => only === undefined || node.name === only) ?? []
  return <>
    <h2>Resource use</h2>
    <p class="hint">Totals of the cluster's containers. A CPU use of 100 % is one core.</p>
    <Warnings warnings={data?.warnings} />
    {data ? <Table caption="Resource use" rows={rows} keyOf={row => row.name} empty="No measurements are available."
      columns={[
        { title: "node", kind: "name", show: row => row.name },
        { title: "containers", kind: "number", show: row => row.containers ?? UNKNOWN },
        { title: "cores", kind: "number", show: row => row.cpus },
        ...USAGE_COLUMNS,
      ]} /> : <Empty error={error} />}
  </>
}
