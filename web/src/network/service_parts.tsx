import type { Service, ServiceBackend, ServicePort } from "../net/container_api.ts"
import type { Tone } from "../parts/badge.tsx"
import { Badge } from "../parts/badge.tsx"
import { SEVERITY_TONES } from "../status/condition.ts"
import { useStatus } from "../status/use_status.ts"

const BACKEND_TONES: Record<ServiceBackend["state"], Tone> = {
  serving: "good", unhealthy: "bad", suspect: "wait", starting: "wait", fenced: "bad",
}

export function BackendState({ backend }: { backend: ServiceBackend }) {
  return <Badge tone={BACKEND_TONES[backend.state]}>{backend.state}</Badge>
}

/** One line for each network. */
export function Addresses({ addresses }: { addresses: Record<string, string> }) {
  return <>{Object.entries(addresses).map(([network, address]) =>
    <div key={network}><code>{address}</code> <span class="hint">{network}</span></div>)}</>
}

export function VirtualIps({ service }: { service: Service }) {
  if (!service.cluster_network) return <span class="hint">not on the cluster network</span>
  if (service.endpoint_mode === "dnsrr") return <span class="hint">none (DNS round robin)</span>
  const entries = service.networks.flatMap(({ name, virtual_ip }) => virtual_ip === null ? [] : [[name, virtual_ip] as const])
  return <Addresses addresses={Object.fromEntries(entries)} />
}

/** The count has a color only if the node reports a problem of the service. */
export function HealthyBackends({ service }: { service: Service }) {
  const problem = useStatus()?.problems.find(({ kind, subject }) => kind.startsWith("service-") && subject === service.id)
  if (!service.cluster_network) return null
  const text = service.backends.length === 0 ? "none" : `${service.healthy} of ${service.backends.length}`
  return problem ? <Badge tone={SEVERITY_TONES[problem.severity]}>{text}</Badge> : <>{text}</>
}

function portText({ host_ip, published, target, protocol }: ServicePort): string {
  return `${host_ip ? `${host_ip}:` : ""}${published || "any"}→${target}${protocol === "tcp" ? "" : `/${protocol}`}`
}

const MAX_PORTS = 10 // A published range can have thousands of ports.

export function PublishedPorts({ ports }: { ports: ServicePort[] }) {
  return <>
    {ports.slice(0, MAX_PORTS).map(port => <div>{portText(port)} <span class="hint">{port.mode}</span></div>)}
    {ports.length > MAX_PORTS && <div>and {ports.length - MAX_PORTS} more</div>}
  </>
}
