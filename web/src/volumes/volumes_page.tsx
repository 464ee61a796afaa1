import { useState } from "preact/hooks"
import type { NodeList, Volume, VolumeList } from "../net/container_api.ts"
import { useLive } from "../net/live.ts"
import { locationOf } from "../net/volumes.ts"
import type { Tone } from "../parts/badge.tsx"
import { Badge } from "../parts/badge.tsx"
import { Empty } from "../parts/notice.tsx"
import { matches, Search } from "../parts/search.tsx"
import { Table } from "../parts/table.tsx"
import { Warnings } from "../parts/warnings.tsx"
import type { Outcome } from "../releases/outcome.tsx"
import { OutcomeNotice } from "../releases/outcome.tsx"
import { visible } from "../text/visible.ts"
import { useBackupColumns } from "./backup_columns.tsx"
import { JobTable } from "./job_table.tsx"
import { MoveVolumeDialog } from "./move_dialog.tsx"
import { RemoveVolumeDialog } from "./remove_dialog.tsx"

// Each list asks every node's Docker, and waits up to 12 seconds for a node.
const EVERY_MS = 2000
const TIMEOUT_MS = 20_000

const TONES: Record<NonNullable<Volume["phase"]>, Tone> = {
  expected: "plain", present: "good", missing: "bad", staged: "wait", retiring: "wait", retired: "plain", deleting: "bad",
}

type Action = { kind: "move" | "remove", volume: Volume }

/** The name that the user knows from the compose file. The cluster's names for binds and anonymous volumes have hashes. */
function labelOf(volume: Volume): string {
  return volume.source ?? volume.target ?? volume.name
}

function Name({ volume }: { volume: Volume }) {
  const label = labelOf(volume)
  return <div class="volume-name">{visible(label)}{label !== volume.name && <small>{visible(volume.name)}</small>}</div>
}

function Phase({ volume: { phase, job } }: { volume: Volume }) {
  return <>
    <Badge tone={phase ? TONES[phase] : "plain"}>{phase ?? "unrecorded"}</Badge>
    {job && <> <Badge tone="wait">{job.kind}{job.to === null ? "" : ` to ${job.to}`}</Badge></>}
  </>
}

function usersText(volume: Volume): string {
  return volume.used_by.join(", ") || (volume.in_use ? "a container" : "nothing")
}

function Buttons({ volume, onSelect }: { volume: Volume, onSelect: (action: Action) => void }) {
  const which = `${volume.name} on ${locationOf(volume)}`
  return <span class="row-actions">
    {volume.phase === "present" && !volume.job &&
      <button aria-label={`Move ${which}`} onClick={() => onSelect({ kind: "move", volume })}>Move …</button>}
    {!volume.in_use && !volume.job &&
      <button aria-label={`Remove ${which}`} onClick={() => onSelect({ kind: "remove", volume })}>Remove …</button>}
  </span>
}

export function VolumesPage() {
  const [search, setSearch] = useState("")
  const [action, setAction] = useState<Action>()
  const [outcome, setOutcome] = useState<Outcome>()
  const { data, error, refresh } = useLive<VolumeList>("/v1/volumes", EVERY_MS, TIMEOUT_MS)
  const nodes = useLive<NodeList>("/v1/nodes", EVERY_MS).data?.nodes
  const backups = useBackupColumns()
  const found = data?.volumes.filter(one =>
    matches(search, one.name, labelOf(one), one.stack, locationOf(one), one.phase ?? null, usersText(one))) ?? []
  const select = (next: Action) => {
    setOutcome(undefined)
    setAction(next)
  }
  const onClose = () => setAction(undefined)
  const onDone = (result: Outcome) => {
    onClose()
    setOutcome(result)
    refresh()
  }
  const isOnMember = ({ node }: Volume) => node === "" || (nodes?.some(one => one.name === node) ?? true)
  return <>
    <header class="bar">
      <h1>Volumes</h1>
      <Search label="Search by name or location" value={search} onInput={setSearch} />
    </header>
    <OutcomeNotice outcome={outcome} />
    <Warnings warnings={[...data?.warnings ?? [], ...backups.warnings]} />
    {data ? <Table caption="Volumes" rows={found} keyOf={one => `${one.node}/${one.name}`}
      empty={search ? "No matching volumes." : "No volumes yet."}
      columns={[
        { title: "volume", kind: "name", show: one => <Name volume={one} /> },
        { title: "type", show: one => one.type ?? one.kind },
        { title: "stack", show: one => one.stack },
        { title: "location", kind: "wide", show: locationOf },
        { title: "phase", show: one => <Phase volume={one} /> },
        { title: "used by", kind: "wide", show: usersText },
        { title: "writers", kind: "wide", show: one => one.writers?.join(", ") },
        ...backups.columns,
        { title: "", show: one => <Buttons volume={one} onSelect={select} /> },
      ]} /> : <Empty error={error} />}
    <JobTable />
    {action?.kind === "move" && <MoveVolumeDialog volume={action.volume} nodes={nodes ?? []} onDone={onDone} onClose={onClose} />}
    {action?.kind === "remove" &&
      <RemoveVolumeDialog volume={action.volume} isOnMember={isOnMember(action.volume)} onDone={onDone} onClose={onClose} />}
  </>
}
