import { ask } from "../net/ask.ts"
import type { VolumeJob, VolumeJobList } from "../net/container_api.ts"
import { useLive } from "../net/live.ts"
import { useDoing } from "../parts/action.tsx"
import type { Tone } from "../parts/badge.tsx"
import { Badge } from "../parts/badge.tsx"
import { Notice } from "../parts/notice.tsx"
import { Table } from "../parts/table.tsx"
import { agoText, bytesText } from "../text/time.ts"
import { visible } from "../text/visible.ts"

const SHOWN_ENDED_JOBS = 10

const TONES: Record<VolumeJob["state"], Tone> = { running: "wait", switching: "wait", done: "good", failed: "bad" }

const hasEnded = (job: VolumeJob) => job.state === "done" || job.state === "failed"

/** Only the route of a single job has its progress. */
function Progress({ id }: { id: number }) {
  const { data } = useLive<VolumeJob>(`/v1/volume-jobs/${id}`)
  return <>{visible([data?.step, data?.bytes ? bytesText(data.bytes) : "", data?.problem].filter(Boolean).join(", "))}</>
}

/** Shows nothing if there are no jobs or the node lacks the route. */
export function JobTable() {
  const { data, refresh } = useLive<VolumeJobList>("/v1/volume-jobs")
  const doing = useDoing()
  const newest = [...data?.jobs ?? []].sort((one, other) => other.id - one.id)
  const rows = [...newest.filter(job => !hasEnded(job)), ...newest.filter(hasEnded).slice(0, SHOWN_ENDED_JOBS)]
  if (rows.length === 0) return null
  const cancel = (id: number) => doing.run(async () => {
    await ask(`/v1/volume-jobs/${id}`, { method: "DELETE" })
    refresh()
  })
  return <>
    <h2>Jobs</h2>
    {doing.error && <Notice tone="bad">{doing.error}</Notice>}
    <Table caption="Jobs" rows={rows} keyOf={job => job.id} empty=""
      columns={[
        { title: "job", kind: "name", show: job => `${job.kind} ${job.id}` },
        { title: "volumes", kind: "wide", show: job => job.volumes.map(({ name, location }) => `${name} (${location})`).join(", ") },
        { title: "state", show: job => <Badge tone={TONES[job.state]}>{job.state}</Badge> },
        { title: "details", kind: "prose", show: job => hasEnded(job) ? job.error ?? job.warnings.join(" ") : <Progress id={job.id} /> },
        { title: "changed", kind: "number", show: job => job.changed_at && agoText(job.changed_at) },
        { title: "", show: job => job.state === "running" &&
          <button aria-label={`Cancel job ${job.id}`} disabled={doing.isBusy} onClick={() => void cancel(job.id)}>Cancel</button> },
      ]} />
  </>
}
