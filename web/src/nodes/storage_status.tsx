import type { StorageResponse } from "../net/container.ts"
import type { StorageDisk } from "../net/container_api.ts"
import { useLive } from "../net/live.ts"
import type { Tone } from "../parts/badge.tsx"
import { Badge } from "../parts/badge.tsx"
import { Facts } from "../parts/facts.tsx"
import { Notice } from "../parts/notice.tsx"
import { Table } from "../parts/table.tsx"
import { Warnings } from "../parts/warnings.tsx"
import { bytesText } from "../text/time.ts"

/** Each request runs three of Ceph's programs, which wait for their timeouts if Ceph is down. */
const EVERY_MS = 5000
const TIMEOUT_MS = 30_000
const TONES: Record<string, Tone> = { up: "good", adding: "wait", removing: "wait", down: "bad" }

function usageText({ used_bytes, total_bytes }: Pick<StorageDisk, "used_bytes" | "total_bytes">): string {
  return used_bytes === null || total_bytes === null ? "" : `${bytesText(used_bytes)} of ${bytesText(total_bytes)}`
}

/** The storage on the nodes' own disks. Shows nothing if the cluster has none or the node lacks the route. */
export function StorageStatus() {
  const { data } = useLive<StorageResponse>("/v1/storage", EVERY_MS, TIMEOUT_MS)
  if (!data?.configured) return null
  const tone = data.state === "healthy" ? "good" : data.state === "unavailable" || data.state === "unknown" ? "bad" : "wait"
  const rows = data.hosts.flatMap(host => host.disks.map((disk, index) => ({ ...disk, host, key: `${host.node}/${index}` })))
  return <>
    <h2>Storage</h2>
    <Notice tone={tone} title={`${data.state}: `}>{data.summary}</Notice>
    <Warnings warnings={[...data.problems.map(problem => `node ${problem.node}: ${problem.text}`), ...data.warnings]} />
    <Facts facts={[
      ["used", usageText(data)],
      ["rebuild", data.rebuilt_percent === null ? "" : `${data.rebuilt_percent} % done`],
      ["unfinished work", data.pending.join("; ")],
      ["Ceph reports", data.ceph_health.join("; ")],
    ]} />
    <Table caption="Storage disks" rows={rows} keyOf={row => row.key} empty="No disks."
      columns={[
        { title: "node", kind: "name", show: row => row.host.node },
        { title: "device", show: row => row.kernel_name ?? row.device },
        { title: "OSD", show: row => row.osd },
        { title: "state", show: row => <Badge tone={TONES[row.state] ?? "plain"}>{row.state}</Badge> },
        { title: "used", kind: "number", show: usageText },
        { title: "monitor", show: row => row.host.monitor },
        { title: "metadata server", show: row => row.host.metadata_server },
        { title: "serial number", show: row => row.serial },
        { title: "stable name", show: row => row.path },
      ]} />
  </>
}
