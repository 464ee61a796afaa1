import type { Network, Service, TunnelNode } from "../net/container_api.ts"
import { linkTo } from "../net/route.ts"
import type { Tone } from "../parts/badge.tsx"
import { Badge } from "../parts/badge.tsx"
import { Table } from "../parts/table.tsx"
import { Addresses, BackendState, HealthyBackends, PublishedPorts, VirtualIps } from "./service_parts.tsx"

const TUNNEL_TONES: Record<TunnelNode["state"], Tone> = {
  up: "good", down: "bad", fenced: "bad", suspect: "wait", unsupported: "wait", unknown: "plain",
}

export function TunnelTable({ nodes }: { nodes: TunnelNode[] }) {
  return <Table caption="Tunnels" rows={nodes} keyOf={node => node.name} empty="No nodes yet."
    columns={[
      { title: "node", kind: "name", show: node => <a href={linkTo("nodes", node.name)}>{node.name}</a> },
      { title: "tunnel", show: node => <Badge tone={TUNNEL_TONES[node.state]}>{node.state}</Badge> },
      { title: "cannot reach", kind: "wide", show: node => node.unreached.join(", ") },
      { title: "blocked ports", kind: "wide", show: node => node.blocked_ports.join(", ") },
      { title: "problem", kind: "prose", show: node => node.problem },
    ]} />
}

function optionsText({ internal, standalone }: Network): string {
  return [internal && "internal", standalone && "standalone"].filter(Boolean).join(", ")
}

export function NetworkTable({ networks }: { networks: Network[] }) {
  return <Table caption="Networks" rows={networks} keyOf={network => network.name} empty="No cluster networks yet."
    columns={[
      { title: "network", kind: "name", show: network => network.name },
      { title: "subnet", show: network => <code>{network.subnet}</code> },
      { title: "options", show: optionsText },
      { title: "free addresses", kind: "number", show: network => network.free_addresses },
      { title: "stacks", kind: "wide", show: network => network.stacks.map((stack, index) =>
        <>{index > 0 && ", "}<a href={linkTo("stacks", stack)}>{stack}</a></>) },
    ]} />
}

export function ServiceTable({ services, empty }: { services: Service[], empty: string }) {
  return <Table caption="Services" rows={services} keyOf={service => service.id} empty={empty}
    columns={[
      { title: "service", kind: "name", show: service => <a href={linkTo("stacks", service.stack)}>{service.id}</a> },
      { title: "virtual IPs", kind: "wide", show: service => <VirtualIps service={service} /> },
      { title: "published ports", show: service => <PublishedPorts ports={service.ports} /> },
      { title: "healthy backends", kind: "number", show: service => <HealthyBackends service={service} /> },
    ]} />
}

export function BackendTable({ services, empty }: { services: Service[], empty: string }) {
  const backends = services.flatMap(service => service.cluster_network ? service.backends : [])
  // During a start-first update, an instance has two backends.
  const keyOf = (backend: typeof backends[number]) => [backend.instance, ...Object.values(backend.addresses)].join(" ")
  return <Table caption="Backends" rows={backends} keyOf={keyOf} empty={empty}
    columns={[
      { title: "instance", kind: "name", show: ({ instance }) => <a href={linkTo("instances", instance)}>{instance}</a> },
      { title: "addresses", kind: "wide", show: backend => <Addresses addresses={backend.addresses} /> },
      { title: "node", show: ({ node }) => node && <a href={linkTo("nodes", node)}>{node}</a> },
      { title: "state", show: backend => <BackendState backend={backend} /> },
    ]} />
}
