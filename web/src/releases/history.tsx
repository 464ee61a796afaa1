import { useState } from "preact/hooks"
import { change } from "../net/ask.ts"
import type { Rollback, RollbackResult, StackHistory, StackVersion } from "../net/container_api.ts"
import { useLive } from "../net/live.ts"
import { stackPath } from "../net/operations.ts"
import { useDoing } from "../parts/action.tsx"
import { Badge } from "../parts/badge.tsx"
import { Dialog } from "../parts/dialog.tsx"
import { Empty } from "../parts/notice.tsx"
import { Table } from "../parts/table.tsx"
import { clockText } from "../text/time.ts"
import { visibleText } from "../text/visible.ts"
import type { Outcome } from "./outcome.tsx"
import { OutcomeNotice } from "./outcome.tsx"
import { causeText, imageChanges } from "./versions.ts"

function RollbackDialog({ stack, current, target, onDone, onClose }: {
  stack: string, current: StackVersion | undefined, target: StackVersion, onDone: (outcome: Outcome) => void, onClose: () => void
}) {
  const doing = useDoing()
  const rollBack = () => doing.run(async () => {
    const { warnings } = await change<RollbackResult>("POST", `${stackPath(stack)}/rollback`, { version: target.version } satisfies Rollback)
    onDone({ text: `Requested a rollback of ${stack} to version ${target.version}.`, warnings })
  })
  const changes = current ? imageChanges(current.images, target.images) : []
  return <Dialog title={`Roll back ${stack} to version ${target.version}`} action="Roll back" isDanger doing={doing}
    onAgree={rollBack} onClose={onClose}>
    <p>The stack returns to the definition and the replica counts of this version. Containers whose definition differs
      are replaced. Data in volumes and on drives is not rolled back.</p>
    {changes.length > 0 && <ul class="plan">{changes.map(text => <li key={text}>{text}</li>)}</ul>}
  </Dialog>
}

export function History({ stack }: { stack: string }) {
  const { data, error, refresh } = useLive<StackHistory>(`${stackPath(stack)}/history`, 2000)
  const [target, setTarget] = useState<StackVersion>()
  const [outcome, setOutcome] = useState<Outcome>()
  const finish = (result: Outcome) => {
    setTarget(undefined)
    setOutcome(result)
    refresh()
  }
  return <>
    <OutcomeNotice outcome={outcome} />
    {data ? <Table caption="Versions, newest first" rows={data.versions} keyOf={row => row.version} empty="No versions."
      columns={[
        { title: "version", kind: "name", show: row => row.version },
        { title: "deployed", show: ({ deployed_at: at }) => at && <time dateTime={at}>{clockText(at)}</time> },
        { title: "cause", kind: "wide", show: causeText },
        { title: "images", kind: "wide", show: row => Object.entries(row.images).map(([service, image]) =>
          <div key={service}>{service} <code>{image}</code></div>) },
        { title: "changes", kind: "wide", show: row => row.changes.map(text => <div>{visibleText(text)}</div>) },
        { title: "", kind: "number", show: row => row.current ? <Badge tone="good">current</Badge>
          : <button aria-label={`Roll back to version ${row.version}`} onClick={() => setTarget(row)}>Roll back …</button> },
      ]} /> : <Empty error={error} />}
    {target && <RollbackDialog stack={stack} current={data?.versions.find(row => row.current)} target={target}
      onDone={finish} onClose={() => setTarget(undefined)} />}
  </>
}
