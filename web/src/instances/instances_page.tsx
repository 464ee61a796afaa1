import { useState } from "preact/hooks"
import type { InstanceList } from "../net/container_api.ts"
import { useLive } from "../net/live.ts"
import { Empty } from "../parts/notice.tsx"
import { matches, Search } from "../parts/search.tsx"
import { stateOf } from "../status/condition.ts"
import { instanceReason, instanceStateText } from "./instance_state.tsx"
import { InstanceTable } from "./instance_table.tsx"

export function InstancesPage() {
  const [search, setSearch] = useState("")
  const { data, error } = useLive<InstanceList>("/v1/instances")
  const found = data?.instances.filter(one =>
    matches(search, one.id, one.node, one.state, instanceStateText(one), stateOf(one), instanceReason(one))) ?? []
  return <>
    <header class="bar">
      <h1>Instances</h1>
      <Search label="Search by name, node or state" value={search} onInput={setSearch} />
    </header>
    {data ? <InstanceTable instances={found} empty={search ? "No matching instances." : "No instances yet. Deploy a stack to create some."} />
      : <Empty error={error} />}
  </>
}
