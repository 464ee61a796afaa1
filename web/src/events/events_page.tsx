import { useState } from "preact/hooks"
import type { EventList } from "../net/container_api.ts"
import { useLive } from "../net/live.ts"
import { Empty } from "../parts/notice.tsx"
import { matches, Search } from "../parts/search.tsx"
import { Table } from "../parts/table.tsx"
import { clockText } from "../text/time.ts"

export function EventsPage() {
  const [search, setSearch] = useState("")
  const { data, error } = useLive<EventList>("/v1/events?limit=1000")
  const found = data?.events.toReversed().filter(event => matches(search, event.what, event.text)) ?? []
  return <>
    <header class="bar">
      <h1>Events</h1>
      <Search label="Search events" value={search} onInput={setSearch} />
    </header>
    {data ? <Table caption="Events, newest first" rows={found} keyOf={event => event.index} empty="No matching events."
      columns={[
        { title: "time", show: event => event.at && <time dateTime={event.at}>{clockText(event.at)}</time> },
        { title: "event", show: event => <code>{event.what}</code> },
        { title: "message", kind: "wide", show: event => event.text },
      ]} /> : <Empty error={error} />}
  </>
}
