import { useState } from "preact/hooks"
import { useLive } from "../net/live.ts"
import type { StreamNodeList, TopicPage } from "../net/stream_api.ts"
import { Empty } from "../parts/notice.tsx"
import { Pages, usePages } from "../parts/pages.tsx"
import { Search } from "../parts/search.tsx"
import { Table } from "../parts/table.tsx"
import { GroupTable } from "./group_table.tsx"

/** Each node keeps some of the groups, and knows those alone. */
function Groups() {
  const [search, setSearch] = useState("")
  const { data, error } = useLive<StreamNodeList>("/admin/nodes", 5000)
  const nodes = data?.nodes.filter(node => !node.fenced) ?? []
  return <section aria-labelledby="groups">
    <header class="bar">
      <h2 id="groups">Consumer groups</h2>
      <Search label="Search by group or topic" value={search} onInput={setSearch} />
    </header>
    {data ? nodes.map(({ id }) => <div key={id}>
      {nodes.length > 1 && <h3>Coordinated by node {id}</h3>}
      <GroupTable node={id} search={search} />
    </div>) : <Empty error={error} />}
  </section>
}

export function TopicsPage() {
  const list = usePages()
  const { data, error } = useLive<TopicPage>(`/admin/topics?${list.query}`, 5000)
  return <>
    <h1>Topics and groups</h1>
    <Groups />
    <section aria-labelledby="topics">
      <header class="bar">
        <h2 id="topics">Topics</h2>
        <Search label="Filter by name prefix" value={list.prefix} onInput={list.find} />
      </header>
      {data ? <Table caption="Topics" rows={data.topics} keyOf={topic => topic.name}
        empty={list.prefix === "" ? "No topics yet." : "No topic names start with this prefix."}
        columns={[
          { title: "topic", kind: "name", show: topic => topic.name },
          { title: "partitions", kind: "number", show: topic => topic.partitions.toLocaleString("en") },
          { title: "records", kind: "number", show: topic => topic.records.toLocaleString("en") },
        ]} /> : <Empty error={error} />}
      <Pages list={list} page={data} />
    </section>
  </>
}
