import { useState } from "preact/hooks"
import { InstanceTable } from "../instances/instance_table.tsx"
import { change } from "../net/ask.ts"
import type { Stack } from "../net/container.ts"
import { useLive } from "../net/live.ts"
import type { Service } from "../net/network.ts"
import { go, linkTo } from "../net/route.ts"
import { HealthyBackends, PublishedPorts, VirtualIps } from "../network/service_parts.tsx"
import { useDoing } from "../parts/action.tsx"
import { Dialog } from "../parts/dialog.tsx"
import { Empty } from "../parts/notice.tsx"
import { Table } from "../parts/table.tsx"
import { DeployForm } from "./deploy_form.tsx"

function Services({ stack }: { stack: Stack }) {
  const { data } = useLive<{ services: Service[] }>("/v1/services")
  const byName = new Map(data?.services.filter(one => one.stack === stack.name).map(one => [one.name, one]))
  const rows = stack.services.map(service => ({ ...service, network: byName.get(service.name) }))
  return <Table caption="Services" rows={rows} keyOf={service => service.name} empty="This stack has no services."
    columns={[
      { title: "service", kind: "name", show: service => service.name },
      { title: "image", kind: "wide", show: service => <code>{service.image}</code> },
      { title: "replicas", kind: "number", show: service => service.replicas },
      { title: "healthy backends", kind: "number", show: ({ network }) => network && <HealthyBackends service={network} /> },
      { title: "virtual IPs", kind: "wide", show: ({ network }) => network && <VirtualIps service={network} /> },
      { title: "ports", show: ({ network }) => network && <PublishedPorts ports={network.ports} /> },
    ]} />
}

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

export function StackPage({ name }: { name: string }) {
  const [isRemoving, setRemoving] = useState(false)
  const { data: stack, error, refresh } = useLive<Stack>(`/v1/stacks/${encodeURIComponent(name)}`)
  return <>
    <header class="bar">
      <h1><a href={linkTo("stacks")}>Stacks</a> / {name}</h1>
      <button disabled={!stack} onClick={() => setRemoving(true)}>Remove …</button>
    </header>
    {stack ? <>
      <InstanceTable instances={stack.instances} empty="This stack has no instances." />
      <h2>Services</h2>
      <Services stack={stack} />
      <h2>Compose file</h2>
      <DeployForm name={name} compose={stack.compose} variables={stack.variables} onDeployed={refresh} />
    </> : <Empty error={error} />}
    {isRemoving && <RemoveDialog name={name} onClose={() => setRemoving(false)} />}
  </>
}
