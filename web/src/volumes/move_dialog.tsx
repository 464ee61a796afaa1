import { useEffect, useState } from "preact/hooks"
import { change } from "../net/ask.ts"
import type { DriveList, NewVolumeJob, Node, Volume, VolumeJob } from "../net/container_api.ts"
import { useLive } from "../net/live.ts"
import { locationOf } from "../net/volumes.ts"
import { useDoing } from "../parts/action.tsx"
import { Dialog } from "../parts/dialog.tsx"
import { Notice } from "../parts/notice.tsx"
import type { Outcome } from "../releases/outcome.tsx"
import { visible } from "../text/visible.ts"

function requestMove(volume: Volume, to: string, isDry: boolean): Promise<VolumeJob> {
  return change("POST", "/v1/volume-jobs",
    { kind: "move", volume: volume.name, node: volume.node, to, dry_run: isDry } satisfies NewVolumeJob)
}

/** The result of a dry run for one destination. */
interface Preview {
  to: string
  job?: VolumeJob
  refusal?: string
}

function Plan({ job }: { job: VolumeJob }) {
  const stopped = job.instances ?? []
  return <ol class="plan">
    {stopped.length > 0 && <li>{stopped.join(", ")} will stop.</li>}
    {job.volumes.map(({ name, location }) => <li>{visible(`${name} will be copied to ${location} and verified.`)}</li>)}
    {stopped.length > 0 && <li>The stopped instances will start with the new copy.</li>}
    <li>The old copy is kept as retired until you remove it.</li>
  </ol>
}

export function MoveVolumeDialog({ volume, nodes, onDone, onClose }: {
  volume: Volume, nodes: Node[], onDone: (outcome: Outcome) => void, onClose: () => void
}) {
  const drives = useLive<DriveList>("/v1/drives").data?.drives ?? []
  const targets = [...nodes.filter(node => node.name !== volume.node).map(node => node.name),
    ...drives.filter(drive => drive.name !== volume.drive).map(drive => `drive:${drive.name}`)]
  const [to, setTo] = useState("")
  const [latest, setLatest] = useState<Preview>()
  const preview = latest?.to === to ? latest : undefined
  const doing = useDoing()
  useEffect(() => {
    if (to === "") return
    let isCurrent = true
    const show = (result: Preview) => isCurrent && setLatest(result)
    requestMove(volume, to, true).then(job => show({ to, job }), (error: Error) => show({ to, refusal: error.message }))
    return () => void (isCurrent = false)
  }, [volume, to])
  const move = () => doing.run(async () => {
    const { warnings } = await requestMove(volume, to, false)
    onDone({ text: `Began to move ${volume.name}. The Jobs table shows the progress.`, warnings })
  })
  return <Dialog title={`Move ${volume.name}`} action="Move" isDanger isReady={preview?.job !== undefined} doing={doing} onAgree={move} onClose={onClose}>
    <div class="field">
      <label for="move-volume-to">destination</label>
      <select id="move-volume-to" value={to} onChange={event => setTo(event.currentTarget.value)}>
        <option value="">Select a node or a drive</option>
        {targets.map(target => <option value={target}>{target}</option>)}
      </select>
      <span class="hint">{visible(`The volume is on ${locationOf(volume)}.`)}</span>
    </div>
    {preview?.job && <Plan job={preview.job} />}
    {preview?.refusal !== undefined && <Notice tone="bad">{preview.refusal}</Notice>}
  </Dialog>
}
