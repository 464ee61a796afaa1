import type { InstanceList, LeavingRun } from "../net/container_api.ts"
import { Badge } from "../parts/badge.tsx"
import { Table } from "../parts/table.tsx"
import { rounded } from "../text/duration.ts"

interface Wait {
  key: string
  id: string
  state: "waits" | "leaves"
  on: string
  left: string
  why: string
}

function timeLeft(run: LeavingRun | undefined): string {
  return run?.safe_in ? rounded(run.safe_in) : ""
}

/** Who waits for a node, above all for its own old copy, and who is still on the way out. */
function waitsOf({ instances, leaving }: InstanceList): Wait[] {
  const oldCopy = (id: string) => leaving.findLast(run => run.id === id && run.safe_in !== null)
  const waiting = instances.filter(one => one.node === null && one.desired === "running")
  return [
    ...waiting.map((one): Wait => ({ key: one.id, id: one.id, state: "waits", on: "", left: timeLeft(oldCopy(one.id)), why: one.why ?? "" })),
    ...leaving.map((run): Wait =>
      ({ key: `${run.id} ${run.epoch}`, id: run.id, state: "leaves", on: run.node, left: timeLeft(run),
        why: run.why ?? "the container is stopping" })),
  ]
}

export function Handovers({ instances }: { instances: InstanceList }) {
  return <Table caption="Handovers in progress" rows={waitsOf(instances)}
    keyOf={wait => wait.key} empty="No instances are waiting or moving."
    columns={[
      { title: "instance", kind: "name", show: wait => wait.id },
      { title: "state", show: wait => wait.state === "waits"
        ? <Badge tone="wait">waiting for a node</Badge> : <Badge tone="plain">leaving {wait.on}</Badge> },
      { title: "time left", kind: "number", show: wait => wait.left },
      { title: "reason", kind: "prose", show: wait => wait.why },
    ]} />
}
