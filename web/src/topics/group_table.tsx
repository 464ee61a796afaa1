import { useLive } from "../net/live.ts"
import type { ConsumerGroupList } from "../net/stream_api.ts"
import { Badge } from "../parts/badge.tsx"
import { Empty } from "../parts/notice.tsx"
import { matches } from "../parts/search.tsx"
import { Table } from "../parts/table.tsx"
import { lagsOf } from "./lag.ts"

/** The groups that one node keeps. */
export function GroupTable({ node, search }: { node: number, search: string }) {
  const { data, error } = useLive<ConsumerGroupList>(`/v1/stream/__groups?node=${node}`, 2000)
  if (!data) return <Empty error={error} />
  const rows = data.groups.flatMap(lagsOf).filter(row => matches(search, row.group, row.topic))
  return <>
    <Table caption={`Consumer groups coordinated by node ${node}`} rows={rows} keyOf={row => `${row.group} ${row.topic}`}
      empty={search === "" ? "No consumer groups on this node." : "No matching consumer groups."}
      columns={[
        { title: "group", kind: "name", show: row => row.group },
        { title: "state", show: row => <Badge tone={row.members > 0 ? "good" : "plain"}>{row.state}</Badge> },
        { title: "members", kind: "number", show: row => row.members },
        { title: "topic", show: row => row.topic ?? "none" },
        { title: "lag", kind: "number", show: row => row.lag?.toLocaleString("en") },
        { title: "largest lag", kind: "number", show: ({ worst }) => worst && `${worst.lag.toLocaleString("en")} in partition ${worst.partition}` },
      ]} />
    {!data.is_all && <p class="more">Some committed offsets are not shown. To see all offsets of a group, run <code>clouduler group describe</code>.</p>}
  </>
}
