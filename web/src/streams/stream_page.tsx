import { useEffect, useRef, useState } from "preact/hooks"
import { useLive } from "../net/live.ts"
import { linkTo } from "../net/route.ts"
import type { ListedStream, StreamPage, StreamStatus } from "../net/stream_api.ts"
import { close, recordOf, trim } from "../net/streams.ts"
import { useDoing } from "../parts/action.tsx"
import { Badge } from "../parts/badge.tsx"
import { Dialog } from "../parts/dialog.tsx"
import { Facts } from "../parts/facts.tsx"
import { Empty, Notice } from "../parts/notice.tsx"
import { roughly } from "../text/duration.ts"
import { AppendForm } from "./append_form.tsx"
import { isJson, isText } from "./records.ts"
import { useReader } from "./use_reader.ts"

const SHOWN = 100

function rangeText(stream: ListedStream): string {
  const first = recordOf(stream.start_offset)
  const end = recordOf(stream.next_offset)
  return first === end ? `0 (the next record is number ${end})` : `${(end - first).toLocaleString("en")} (numbers ${first} to ${end - 1})`
}

/** What is in the stream, from the last hundred records on unless another one is asked for. */
function Content({ stream }: { stream: ListedStream }) {
  const first = recordOf(stream.start_offset)
  const [from, setFrom] = useState(() => Math.max(first, recordOf(stream.next_offset) - SHOWN))
  const [isFollowing, setFollowing] = useState(true)
  const asJson = isJson(stream.content_type)
  const reading = useReader(stream.name, from, asJson, isFollowing)
  const view = useRef<HTMLDivElement>(null)
  useEffect(() => {
    if (isFollowing && view.current) view.current.scrollTop = view.current.scrollHeight
  }, [reading, isFollowing])
  return <section aria-labelledby="content">
    <header class="bar">
      <h2 id="content">Content</h2>
      <label>from record <input type="number" class="short" min={first} max={recordOf(stream.next_offset)} value={from}
        onChange={event => setFrom(Math.max(first, event.currentTarget.valueAsNumber || 0))} /></label>
      <label class="check"><input type="checkbox" checked={isFollowing}
        onChange={event => setFollowing(event.currentTarget.checked)} /> Follow</label>
    </header>
    {reading.error && <Notice tone="wait">{reading.error}</Notice>}
    <div ref={view} class="output" role="region" tabIndex={0} aria-label={`Content of ${stream.name}`}>
      {asJson ? <ol start={reading.records[0]?.number ?? 0}>{reading.records.map(record => <li key={record.number}>{record.text}</li>)}</ol> : reading.text}
    </div>
  </section>
}

function TrimDialog({ stream, onClose }: { stream: ListedStream, onClose: () => void }) {
  const first = recordOf(stream.start_offset)
  const end = recordOf(stream.next_offset)
  const [before, setBefore] = useState(end)
  const doing = useDoing()
  const drop = () => doing.run(async () => {
    await trim(stream.name, before)
    onClose()
  })
  return <Dialog title={`Trim ${stream.name}`} action="Delete records permanently" isDanger isReady={before > first && before <= end}
    doing={doing} onAgree={drop} onClose={onClose}>
    <div class="field">
      <label for="before">delete all records before number</label>
      <input id="before" type="number" min={first} max={end} value={before} onInput={event => setBefore(event.currentTarget.valueAsNumber)} />
      <span class="hint">Records in this stream: {rangeText(stream)}.</span>
    </div>
  </Dialog>
}

function CloseDialog({ stream, onClose }: { stream: ListedStream, onClose: () => void }) {
  const doing = useDoing()
  const end = () => doing.run(async () => {
    await close(stream.name, stream.content_type)
    onClose()
  })
  return <Dialog title={`Close ${stream.name}`} action="Close permanently" isDanger doing={doing} onAgree={end} onClose={onClose}>
    <p>A closed stream accepts no more appends and cannot be reopened. Clients can still read it, and see that it has ended.</p>
  </Dialog>
}

/** The list knows everything about a stream: the first one from its name on is it. */
function useStream(name: string) {
  const query = new URLSearchParams({ limit: "1", prefix: name })
  const { data, error, refresh } = useLive<StreamPage>(`/v1/stream/?${query}`)
  const found = data?.streams.find(stream => stream.name === name)
  return { stream: found, error: error ?? (data && !found ? `Stream ${name} does not exist.` : undefined), refresh }
}

export function StreamPage({ name }: { name: string }) {
  const [asks, setAsks] = useState<"trim" | "close">()
  const { stream, error, refresh } = useStream(name)
  const place = useLive<StreamStatus>(`/admin/streams/${encodeURIComponent(name)}`)
  const end = () => {
    setAsks(undefined)
    refresh()
  }
  return <>
    <header class="bar">
      <h1><a href={linkTo("streams")}>Streams</a> / {name}</h1>
      <button disabled={!stream} onClick={() => setAsks("trim")}>Trim …</button>
      <button disabled={!stream || stream.closed} onClick={() => setAsks("close")}>Close …</button>
    </header>
    {stream ? <>
      <Facts facts={[
        ["state", stream.closed ? <Badge tone="plain">closed</Badge> : <Badge tone="good">open</Badge>],
        ["content type", stream.content_type],
        ["records", rangeText(stream)],
        ["owner", place.data && `node ${place.data.owner}`],
        ["moving to", place.data?.pending_transfer && `node ${place.data.pending_transfer}`],
        ["time to live", stream.ttl && `${roughly(1000 * stream.ttl)} after the last read or write`],
        ["expires", stream.expires_at],
      ]} />
      {isText(stream.content_type) ? <Content key={name} stream={stream} />
        : <p class="empty">The web UI shows only text and JSON streams. To read this stream, use <code>clouduler stream read</code>.</p>}
      {!stream.closed && isText(stream.content_type) && <AppendForm name={name} type={stream.content_type} onAppended={refresh} />}
    </> : <Empty error={error} />}
    {stream && asks === "trim" && <TrimDialog stream={stream} onClose={end} />}
    {stream && asks === "close" && <CloseDialog stream={stream} onClose={end} />}
  </>
}
