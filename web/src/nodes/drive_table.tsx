import type { Drive, DriveList, DriveMount } from "../net/container_api.ts"
import { useLive } from "../net/live.ts"
import type { Tone } from "../parts/badge.tsx"
import { Badge } from "../parts/badge.tsx"
import { Empty } from "../parts/notice.tsx"
import { Table } from "../parts/table.tsx"
import { bytesText } from "../text/time.ts"

const TONES: Record<DriveMount["state"], Tone> = {
  mounted: "good", full: "bad", hung: "bad", unmounted: "bad", fencing: "wait", fenced: "bad", unknown: "plain",
}

function nameText(drive: Drive): string {
  const traits = [drive.replicated && "replicated", drive.default && "default"].filter(Boolean)
  return traits.length === 0 ? drive.name : `${drive.name} (${traits.join(", ")})`
}

function freeText({ free_bytes, total_bytes }: DriveMount): string {
  if (free_bytes === null) return ""
  return bytesText(free_bytes) + (total_bytes === null ? "" : ` of ${bytesText(total_bytes)}`)
}

/** Each drive on each node. Shows nothing if the cluster has no drives or the node lacks the route. */
export function DriveTable() {
  const { data, error, errorStatus } = useLive<DriveList>("/v1/drives")
  const rows = data?.drives.flatMap(drive => drive.nodes.map(mount => ({ ...mount, drive }))) ?? []
  const hasFailed = error !== undefined && errorStatus !== 404
  if (rows.length === 0 && !hasFailed) return null
  return <>
    <h2>Drives</h2>
    {hasFailed ? <Empty error={error} /> : <Table caption="Drives" rows={rows} keyOf={row => `${row.drive.name}/${row.node}`} empty=""
      columns={[
        { title: "drive", kind: "name", show: row => nameText(row.drive) },
        { title: "node", show: row => row.node },
        { title: "state", show: row => <Badge tone={TONES[row.state]}>{row.state}</Badge> },
        { title: "free space", kind: "number", show: freeText },
        { title: "fence", show: row => row.drive.fence + (row.client ? `, client ${row.client}` : "") },
        { title: "problem", kind: "prose", show: row => row.problem },
      ]} />}
  </>
}
