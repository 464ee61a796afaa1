import { useLive } from "../net/live.ts"
import type { StreamFailover, StreamFailoverList } from "../net/stream_api.ts"
import { Badge } from "../parts/badge.tsx"
import { Empty, Notice } from "../parts/notice.tsx"
import { roughly } from "../text/duration.ts"
import { bytesText, clockText, count } from "../text/time.ts"

/** Its phases, each in milliseconds after it began. */
function phasesOf(takeover: StreamFailover): [string, number | null][] {
  return [
    [`${count(takeover.wal_records, "WAL record")} replayed (${bytesText(takeover.wal_bytes)})`, takeover.replayed_after_ms],
    ["records stored as data objects", takeover.stored_after_ms],
    [`${takeover.placed_streams} of ${count(takeover.open_streams, "active stream")} reassigned`, takeover.released_after_ms],
  ]
}

function One({ takeover }: { takeover: StreamFailover }) {
  const isDone = takeover.released_after_ms !== null
  return <li class="incident">
    <h2>Node {takeover.node}, epoch {takeover.epoch} {!isDone && <Badge tone="wait">in progress</Badge>}</h2>
    <p>{takeover.why}</p>
    {takeover.failure !== "" && <Notice tone="bad">{takeover.failure}</Notice>}
    <ol class="steps">
      <li class="bad"><time dateTime={new Date(takeover.at_ms).toISOString()}>{clockText(takeover.at_ms)}</time>failover started</li>
      {phasesOf(takeover).map(([tells, ms]) =>
        <li class={ms === null ? "open" : "good"}><span class="after">{ms === null ? "…" : `+${ms < 1000 ? `${ms} ms` : roughly(ms)}`}</span>{tells}</li>)}
    </ol>
  </li>
}

export function TakeoversPage() {
  const { data, error } = useLive<StreamFailoverList>("/admin/failovers")
  return <>
    <h1>Failovers</h1>
    <p class="hint">This page lists only the failovers that this node performed.</p>
    {!data ? <Empty error={error} />
      : data.failovers.length === 0 ? <p class="empty">This node has not performed a failover yet.</p>
      : <ul class="incidents">{data.failovers.toReversed().map(one => <One key={`${one.node} ${one.epoch}`} takeover={one} />)}</ul>}
  </>
}
