import { useLive } from "../net/live.ts"
import { linkTo } from "../net/route.ts"
import type { ClusterStatus, RecordedBackups } from "../net/stream_api.ts"
import { Badge } from "../parts/badge.tsx"
import { Facts } from "../parts/facts.tsx"
import { Empty, Notice } from "../parts/notice.tsx"
import { Table } from "../parts/table.tsx"
import { roughly } from "../text/duration.ts"
import { bytesText, clockText } from "../text/time.ts"
import { NoData } from "./no_data.tsx"

const BACKUP_FORMAT_LEVEL = 8

const backupAge = (ms: number) => `${roughly(Math.floor(ms / 1000) * 1000)} ago`

/** The overview's summary. The node computes the age, so the browser's clock does not affect it. */
export function LastBackup({ backups }: { backups: RecordedBackups }) {
  return <>
    <a href={linkTo("backups")}>{backups.age_ms === null ? "none yet" : backupAge(backups.age_ms)}</a>
    {backups.running.length > 0 && <> <Badge tone="wait">backup running</Badge></>}
    {backups.age_ms === null && backups.running.length === 0 &&
      <div class="hint">Run <code>clouduler admin backup --to DIR</code></div>}
  </>
}

function Completed({ backups }: { backups: RecordedBackups }) {
  const command = <code>clouduler admin backup --to DIR</code>
  if (backups.completed.length === 0) {
    return <Empty>
      No backup has completed yet. To make one while the cluster runs, run {command}. The target can also
      be <code>s3://BUCKET/PREFIX</code>.
    </Empty>
  }
  return <>
    <Table caption="Completed backups" rows={backups.completed} keyOf={one => `${one.id} ${one.location}`} empty="" columns={[
      { title: "started", kind: "name", show: one => clockText(one.began_at_ms) },
      { title: "ID", show: one => one.id },
      { title: "location", kind: "wide", show: one => one.location },
      { title: "duration", kind: "number", show: one => roughly(one.ended_at_ms - one.began_at_ms) },
      { title: "streams", kind: "number", show: one => one.streams.toLocaleString("en") },
      { title: "size", kind: "number", show: one => bytesText(one.bytes) },
    ]} />
    <p class="more">
      The cluster lists its last 20 backups, including any that were pruned since. To make another one, run {command}.
    </p>
  </>
}

function Content({ backups }: { backups: RecordedBackups }) {
  return <>
    <Facts facts={[
      ["last backup", backups.age_ms === null ? "none yet" : backupAge(backups.age_ms)],
      ["running backups", backups.running.length],
    ]} />
    {backups.running.length > 0 && <>
      <h2>Running</h2>
      <Table caption="Running backups" rows={backups.running} keyOf={one => one.backup} empty="" columns={[
        { title: "started", kind: "name", show: one => clockText(one.began_at_ms) },
        { title: "coordinator", show: one => `node ${one.node}` },
        { title: "state", show: () => <Badge tone="wait">running</Badge> },
      ]} />
    </>}
    <h2>Completed</h2>
    <Completed backups={backups} />
  </>
}

export function StreamBackupsPage({ cluster }: { cluster: ClusterStatus | undefined }) {
  const live = useLive<RecordedBackups>("/admin/backups")
  const level = cluster?.format_level
  return <>
    <h1>Backups</h1>
    <p class="hint">A backup contains every record that was acknowledged before it started. Its age counts from that start.</p>
    {live.data && level !== undefined && level < BACKUP_FORMAT_LEVEL &&
      <Notice tone="wait" title={`Backups need format level ${BACKUP_FORMAT_LEVEL}. `}>
        This cluster is at level {level}. Run <code>clouduler admin finalize-upgrade</code> once every node runs this release.
      </Notice>}
    {live.data ? <Content backups={live.data} /> : <NoData live={live} feature="online backups" />}
  </>
}
