import { useState } from "preact/hooks"
import type { WholeStack } from "../net/container.ts"
import type { ServiceList, StackService } from "../net/container_api.ts"
import { useLive } from "../net/live.ts"
import { linkTo } from "../net/route.ts"
import { HealthyBackends, PublishedPorts, VirtualIps } from "../network/service_parts.tsx"
import { Table } from "../parts/table.tsx"
import type { Outcome } from "../releases/outcome.tsx"
import { OutcomeNotice } from "../releases/outcome.tsx"
import { RestartDialog, ScaleDialog } from "../releases/service_dialogs.tsx"
import { needsAttention } from "../status/condition.ts"
import { VerdictBadge } from "../status/verdict_badge.tsx"
import { StartDialog, StopDialog } from "./stop_dialogs.tsx"

type Action = { kind: "restart" | "stop" | "start", service: string } | { kind: "scale", service: string, replicas: number }

function Buttons({ stack, service: { name, replicas, stopped }, onSelect }: {
  stack: string, service: StackService, onSelect: (action: Action) => void
}) {
  return <span class="row-actions">
    <a href={linkTo("stacks", stack, "logs", name)} aria-label={`Logs of ${name}`}>Logs</a>
    {!stopped && <button aria-label={`Restart ${name}`} onClick={() => onSelect({ kind: "restart", service: name })}>Restart …</button>}
    {stopped ? <button aria-label={`Start ${name}`} onClick={() => onSelect({ kind: "start", service: name })}>Start …</button>
      : <button aria-label={`Stop ${name}`} onClick={() => onSelect({ kind: "stop", service: name })}>Stop …</button>}
    {replicas !== "global" &&
      <button aria-label={`Scale ${name}`} onClick={() => onSelect({ kind: "scale", service: name, replicas })}>Scale …</button>}
  </span>
}

export function Services({ stack, onChanged }: { stack: WholeStack, onChanged: () => void }) {
  const { data } = useLive<ServiceList>("/v1/services")
  const [action, setAction] = useState<Action>()
  const [outcome, setOutcome] = useState<Outcome>()
  const byName = new Map(data?.services.filter(one => one.stack === stack.name).map(one => [one.name, one]))
  const rows = stack.services.map(service => ({ ...service, network: byName.get(service.name) }))
  const select = (next: Action) => {
    setOutcome(undefined)
    setAction(next)
  }
  const onClose = () => setAction(undefined)
  const onDone = (result: Outcome) => {
    onClose()
    setOutcome(result)
    onChanged()
  }
  // The table of instances above has the reasons of its rows.
  const reasonOf = ({ name, verdict }: StackService) =>
    stack.instances.some(one => one.service === name && needsAttention(one)) ? null : verdict?.why
  const dialog = { stack: stack.name, onDone, onClose }
  return <>
    <OutcomeNotice outcome={outcome} />
    <Table caption="Services" rows={rows} keyOf={service => service.name} empty="This stack has no services."
      reasonOf={reasonOf} columns={[
        { title: "service", kind: "name", show: service => service.name },
        { title: "state", show: service => <VerdictBadge of={service} /> },
        { title: "image", kind: "wide", show: service => <code>{service.image}</code> },
        { title: "replicas", kind: "number", show: service => service.replicas },
        { title: "healthy backends", kind: "number", show: ({ network }) => network && <HealthyBackends service={network} /> },
        { title: "virtual IPs", kind: "wide", show: ({ network }) => network && <VirtualIps service={network} /> },
        { title: "ports", show: ({ network }) => network && <PublishedPorts ports={network.ports} /> },
        { title: "", show: service => <Buttons stack={stack.name} service={service} onSelect={select} /> },
      ]} />
    {action?.kind === "restart" && <RestartDialog {...dialog} service={action.service} />}
    {action?.kind === "stop" && <StopDialog {...dialog} service={action.service} />}
    {action?.kind === "start" && <StartDialog {...dialog} service={action.service} />}
    {action?.kind === "scale" && <ScaleDialog {...dialog} service={action.service} replicas={action.replicas} />}
  </>
}
