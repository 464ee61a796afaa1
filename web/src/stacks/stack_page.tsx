import { useState } from "preact/hooks"
import { InstanceTable } from "../instances/instance_table.tsx"
import { StackLogs } from "../logs/stack_logs.tsx"
import { change } from "../net/ask.ts"
import type { WholeStack } from "../net/container.ts"
import { useLive } from "../net/live.ts"
import { go, linkTo, useRoute } from "../net/route.ts"
import { useDoing } from "../parts/action.tsx"
import { Dialog } from "../parts/dialog.tsx"
import { Empty, Notice } from "../parts/notice.tsx"
import { History } from "../releases/history.tsx"
import type { Outcome } from "../releases/outcome.tsx"
import { OutcomeNotice } from "../releases/outcome.tsx"
import { Updates } from "../releases/updates.tsx"
import { StackUsage } from "../stats/usage.tsx"
import { VerdictBadge } from "../status/verdict_badge.tsx"
import { DeployForm } from "./deploy_form.tsx"
import { Services } from "./services.tsx"
import { StartDialog, StopDialog } from "./stop_dialogs.tsx"

function RemoveDialog({ name, onClose }: { name: string, onClose: () => void }) {
  const doing = useDoing()
  const remove = () => doing.run(async () => {
    await change("DELETE", `/v1/stacks/${encodeURIComponent(name)}`)
    go("stacks")
  })
  return <Dialog title={`Remove ${name}`} action="Remove" isDanger doing={doing} onAgree={remove} onClose={onClose}>
    <p>All instances of this stack stop, and its compose file is deleted from the cluster. Data in volumes and on drives is kept.</p>
  </Dialog>
}

const TABS = [
  { path: "", title: "Overview" },
  { path: "logs", title: "Logs" },
  { path: "resources", title: "Resource use" },
  { path: "history", title: "History" },
]

function Overview({ stack, onChanged }: { stack: WholeStack, onChanged: () => void }) {
  return <>
    <InstanceTable instances={stack.instances} empty="This stack has no instances." />
    <h2>Services</h2>
    <Services stack={stack} onChanged={onChanged} />
    <Updates stack={stack} />
    <h2>Compose file</h2>
    <DeployForm key={stack.name} name={stack.name} compose={stack.compose} variables={stack.variables} onDeployed={onChanged} />
  </>
}

export function StackPage({ name }: { name: string }) {
  const [action, setAction] = useState<"remove" | "stop" | "start">()
  const [outcome, setOutcome] = useState<Outcome>()
  const { data: stack, error, refresh } = useLive<WholeStack>(`/v1/stacks/${encodeURIComponent(name)}`)
  const [, , wanted, service] = useRoute()
  const tab = TABS.find(one => one.path === wanted)?.path ?? ""
  const onClose = () => setAction(undefined)
  const onDone = (result: Outcome) => {
    onClose()
    setOutcome(result)
    refresh()
  }
  const onChanged = () => {
    setOutcome(undefined)
    refresh()
  }
  const select = (next: typeof action) => {
    setOutcome(undefined)
    setAction(next)
  }
  return <>
    <header class="bar">
      <h1><a href={linkTo("stacks")}>Stacks</a> / {name}</h1>
      {stack && <VerdictBadge of={stack} />}
      {stack?.stopped ? <button class="primary" onClick={() => select("start")}>Start …</button>
        : <button disabled={!stack} onClick={() => select("stop")}>Stop …</button>}
      <button disabled={!stack} onClick={() => select("remove")}>Remove …</button>
    </header>
    {stack?.stopped && <Notice tone="wait" title="This stack is stopped. ">Its volumes and replica counts are kept.</Notice>}
    <OutcomeNotice outcome={outcome} />
    <nav class="tabs" aria-label="Stack">
      {TABS.map(({ path, title }) =>
        <a key={path} href={linkTo("stacks", name, path)} aria-current={path === tab ? "page" : undefined}>{title}</a>)}
    </nav>
    {!stack && <Empty error={error} />}
    {stack && tab === "" && <Overview stack={stack} onChanged={onChanged} />}
    {tab === "logs" && <StackLogs key={service} stack={name} services={stack?.services ?? []} service={service} />}
    {stack && tab === "resources" && <StackUsage stack={name} />}
    {stack && tab === "history" && <><History stack={name} /><Updates stack={stack} /></>}
    {action === "remove" && <RemoveDialog name={name} onClose={onClose} />}
    {action === "stop" && <StopDialog stack={name} onDone={onDone} onClose={onClose} />}
    {action === "start" && <StartDialog stack={name} onDone={onDone} onClose={onClose} />}
  </>
}
