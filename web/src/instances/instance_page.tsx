import { useState } from "preact/hooks"
import type { Instance, NodeList, Service } from "../net/container_api.ts"
import { useLive } from "../net/live.ts"
import { linkTo } from "../net/route.ts"
import { Addresses, BackendState, HealthyBackends, VirtualIps } from "../network/service_parts.tsx"
import { Facts } from "../parts/facts.tsx"
import { Empty, Notice } from "../parts/notice.tsx"
import { stateOf } from "../status/condition.ts"
import { ageText, agoText } from "../text/time.ts"
import { HealthChecks } from "./health.tsx"
import { instanceReason, InstanceState } from "./instance_state.tsx"
import { Logs } from "./logs.tsx"
import { MoveDialog } from "./move_dialog.tsx"

function NetworkFacts({ instance }: { instance: Instance }) {
  const { data: service } = useLive<Service>(`/v1/services/${encodeURIComponent(`${instance.stack}.${instance.service}`)}`)
  if (!service?.cluster_network) return null
  const backend = service.backends.find(one => one.instance === instance.id)
  return <Facts facts={[
    ["addresses", backend && <Addresses addresses={backend.addresses} />],
    ["backend state", backend && <BackendState backend={backend} />],
    ["service's virtual IPs", <VirtualIps service={service} />],
    ["service's healthy backends", <HealthyBackends service={service} />],
  ]} />
}

export function InstancePage({ id }: { id: string }) {
  const [isMoving, setMoving] = useState(false)
  const { data: instance, error } = useLive<Instance>(`/v1/instances/${encodeURIComponent(id)}`)
  const nodes = useLive<NodeList>("/v1/nodes")
  const reason = instance && instanceReason(instance)
  return <>
    <header class="bar">
      <h1><a href={linkTo("instances")}>Instances</a> / {id}</h1>
      <button disabled={!instance || !nodes.data} onClick={() => setMoving(true)}>Move …</button>
    </header>
    {instance && reason && <Notice tone={stateOf(instance) === "failed" ? "bad" : "wait"}>{reason}</Notice>}
    {instance ? <Facts facts={[
      ["state", <InstanceState instance={instance} />],
      ["node", instance.node && <a href={linkTo("nodes", instance.node)}>{instance.node}</a>],
      ["stack", <a href={linkTo("stacks", instance.stack)}>{instance.stack}</a>],
      ["image", instance.image && <code>{instance.image}</code>],
      ["age", instance.placed_at && ageText(instance.placed_at)],
      ["restarts", instance.total_restarts],
      ["last crash", instance.oom_killed ? "out of memory" : null],
      ["exit code", instance.exit_code],
      ["container", instance.container && <code>{instance.container.slice(0, 12)}</code>],
      ["last change", instance.seen_at && agoText(instance.seen_at)],
    ]} /> : <Empty error={error} />}
    {instance && <NetworkFacts instance={instance} />}
    {instance?.container && <HealthChecks id={id} />}
    {instance?.container && <Logs id={id} />}
    {isMoving && instance && nodes.data &&
      <MoveDialog instance={instance} nodes={nodes.data.nodes} onClose={() => setMoving(false)} />}
  </>
}
