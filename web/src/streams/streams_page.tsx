import { useState } from "preact/hooks"
import { useLive } from "../net/live.ts"
import { go, linkTo } from "../net/route.ts"
import type { StreamPage } from "../net/stream_api.ts"
import { create, recordOf } from "../net/streams.ts"
import { useDoing } from "../parts/action.tsx"
import { Badge } from "../parts/badge.tsx"
import { Dialog } from "../parts/dialog.tsx"
import { Empty } from "../parts/notice.tsx"
import { Pages, usePages } from "../parts/pages.tsx"
import { Search } from "../parts/search.tsx"
import { Table } from "../parts/table.tsx"

function CreateDialog({ onClose }: { onClose: () => void }) {
  const [name, setName] = useState("")
  const [type, setType] = useState("text/plain")
  const doing = useDoing()
  const make = () => doing.run(async () => {
    await create(name, type)
    go("streams", name)
  })
  return <Dialog title="Create a stream" action="Create" isReady={name !== ""} doing={doing} onAgree={make} onClose={onClose}>
    <div class="field">
      <label for="new-name">name</label>
      <input id="new-name" value={name} onInput={event => setName(event.currentTarget.value)} spellcheck={false} autocomplete="off" />
    </div>
    <div class="field">
      <label for="new-type">content type</label>
      <select id="new-type" value={type} onChange={event => setType(event.currentTarget.value)}>
        {["text/plain", "application/json", "application/octet-stream"].map(one => <option>{one}</option>)}
      </select>
    </div>
  </Dialog>
}

export function StreamsPage() {
  const list = usePages()
  const [isCreating, setCreating] = useState(false)
  const { data, error } = useLive<StreamPage>(`/v1/stream/?${list.query}`, 2000)
  return <>
    <header class="bar">
      <h1>Streams</h1>
      <Search label="Filter by name prefix" value={list.prefix} onInput={list.find} />
      <button onClick={() => setCreating(true)}>Create …</button>
    </header>
    {data ? <Table caption="Streams" rows={data.streams} keyOf={stream => stream.name}
      empty={list.prefix === "" ? "No streams yet." : "No stream names start with this prefix."}
      columns={[
        { title: "stream", kind: "name", show: stream => <a href={linkTo("streams", stream.name)}>{stream.name}</a> },
        { title: "content type", show: stream => stream.content_type },
        { title: "records", kind: "number",
          show: stream => (recordOf(stream.next_offset) - recordOf(stream.start_offset)).toLocaleString("en") },
        { title: "state", show: stream => stream.closed ? <Badge tone="plain">closed</Badge> : <Badge tone="good">open</Badge> },
      ]} /> : <Empty error={error} />}
    <Pages list={list} page={data} />
    {isCreating && <CreateDialog onClose={() => setCreating(false)} />}
  </>
}
