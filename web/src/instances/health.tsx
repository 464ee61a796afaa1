import type { InstanceHealth } from "../net/container_api.ts"
import { useLive } from "../net/live.ts"
import { Badge } from "../parts/badge.tsx"
import { Empty, Notice } from "../parts/notice.tsx"
import { Table } from "../parts/table.tsx"
import { clockText, count } from "../text/time.ts"
import { visibleText } from "../text/visible.ts"

const POLL_MS = 2000
const TIMEOUT_MS = 20_000 // The node itself waits up to 10 seconds for the instance's node.
const TONES = { none: "plain", starting: "wait", healthy: "good", unhealthy: "bad" } as const

function Checks({ health }: { health: InstanceHealth }) {
  if (health.status === "none") return <Empty>This container has no health check.</Empty>
  return <>
    <p>
      <Badge tone={TONES[health.status]}>{health.status}</Badge>
      {health.failing_streak > 0 && ` ${count(health.failing_streak, "failed check")} in a row`}
    </p>
    <Table caption="Health checks, newest first" keyOf={check => check.started_at ?? ""} empty="No check has finished yet."
      rows={health.checks.toSorted((left, right) => Date.parse(right.started_at ?? "") - Date.parse(left.started_at ?? ""))}
      columns={[
        { title: "started", show: check => check.started_at && <time dateTime={check.started_at}>{clockText(check.started_at)}</time> },
        { title: "exit code", kind: "number", show: check => check.exit_code },
        { title: "output", kind: "wide", show: check => <pre class="check-output">{visibleText(check.output).trimEnd()}</pre> },
      ]} />
  </>
}

export function HealthChecks({ id }: { id: string }) {
  const { data, error } = useLive<InstanceHealth>(`/v1/instances/${encodeURIComponent(id)}/health`, POLL_MS, TIMEOUT_MS)
  return <section aria-labelledby="health">
    <h2 id="health">Health check</h2>
    {data ? <Checks health={data} /> : error ? <Notice tone="wait">{error}</Notice> : <Empty />}
  </section>
}
