import type { Live } from "../net/live.ts"
import { useLive } from "../net/live.ts"
import type { ClusterStatus, RecordedBackups } from "../net/stream_api.ts"
import { Facts } from "../parts/facts.tsx"
import { Empty, Notice } from "../parts/notice.tsx"
import { Spark } from "../parts/spark.tsx"
import type { Condition } from "../status/condition.ts"
import { Problems, SetupNotices } from "../status/problems.tsx"
import { bytesText, count } from "../text/time.ts"
import { LastBackup } from "./backups_page.tsx"
import { useRates } from "./use_rates.ts"

export function OverviewPage({ status }: { status: Live<Condition> }) {
  const rates = useRates()
  const { data: cluster, error } = useLive<ClusterStatus>("/admin/cluster")
  const { data: backups } = useLive<RecordedBackups>("/admin/backups", 5000)
  const problems = status.data?.problems ?? []
  const now = rates.at(-1)
  const numbers = new Intl.NumberFormat("en", { maximumFractionDigits: 0 })
  return <>
    <h1>Overview</h1>
    {cluster && cluster.damage.length > 0 && <Notice tone="bad" title="Data loss or corruption detected">
      <ul>{cluster.damage.map(line => <li>{line}</li>)}</ul>
    </Notice>}
    <Problems problems={problems} />
    {cluster && cluster.nodes > 1 && <p class="hint">
      Only a node itself sees its store failures and corrupt objects. To check all nodes, list them
      in <code>clouduler status --admin-endpoint</code>.
    </p>}
    <div class="sparks">
      <Spark title="Appends" values={rates.map(one => one.appends)} text={now ? `${numbers.format(now.appends)}/s` : "…"} />
      <Spark title="Bytes appended" values={rates.map(one => one.bytesIn)} text={now ? `${bytesText(now.bytesIn)}/s` : "…"} />
      <Spark title="Reads" values={rates.map(one => one.reads)} text={now ? `${numbers.format(now.reads)}/s` : "…"} />
      <Spark title="WAL flush time, p99" values={rates.map(one => one.flushMs ?? 0)}
        text={now?.flushMs === undefined ? "idle" : `under ${now.flushMs < 10 ? now.flushMs.toPrecision(2) : Math.round(now.flushMs)} ms`} />
    </div>
    {cluster ? <Facts facts={[
      ["streams", numbers.format(cluster.streams)],
      ["object storage", `${bytesText(cluster.object_bytes)} in ${count(cluster.objects, "object")}`],
      ["WAL backlog (not yet uploaded)", `${count(cluster.backlog_records, "record")}, ${bytesText(cluster.backlog_bytes)}`],
      ["stream transfers in progress", cluster.pending_transfers],
      ["nodes", cluster.nodes],
      ["lease holder", cluster.lease_holder === null ? "none" : `node ${cluster.lease_holder}`],
      ["command log index", numbers.format(cluster.applied_index)],
      ["last backup", backups && <LastBackup backups={backups} />],
    ]} /> : <Empty error={error} />}
    <SetupNotices problems={problems} />
  </>
}
