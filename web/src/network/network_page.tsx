import { useState } from "preact/hooks"
import type { Cluster, FloatingIp, NetworkList, NetworkStatus, Service, ServiceList } from "../net/container_api.ts"
import { useLive } from "../net/live.ts"
import { linkTo } from "../net/route.ts"
import { Badge } from "../parts/badge.tsx"
import { Facts } from "../parts/facts.tsx"
import { Empty, Notice } from "../parts/notice.tsx"
import { Search, matches } from "../parts/search.tsx"
import { BackendTable, NetworkTable, ServiceTable, TunnelTable } from "./network_tables.tsx"

const NETWORK_FORMAT_LEVEL = 6

function OffNotice() {
  const { data } = useLive<Cluster>("/v1/cluster")
  if (!data) return null
  return <Notice tone="wait" title="The cluster network is off. ">
    {data.format_level < NETWORK_FORMAT_LEVEL && <>
      It needs format level {NETWORK_FORMAT_LEVEL}, and this cluster is at level {data.format_level}. Upgrade all nodes
      and run <code>clouduler node finalize-upgrade</code> first.{" "}
    </>}
    To turn it on, run <code>clouduler settings set network.enabled=true</code> and deploy each stack again.
  </Notice>
}

function Holder({ floating: { holder, withdrawn, used_by } }: { floating: FloatingIp }) {
  if (used_by) return <Badge tone="bad">no node, because {used_by} uses the address</Badge>
  if (holder === null) return <Badge tone="bad">no node</Badge>
  return <><a href={linkTo("nodes", holder)}>{holder}</a> {withdrawn && <Badge tone="wait">handing over</Badge>}</>
}

function Status({ status }: { status: NetworkStatus }) {
  const floating = status.floating_ip
  return <>
    {!status.enabled && <OffNotice />}
    {status.warnings.map(warning => <Notice tone="wait" title="Warning: ">{warning}</Notice>)}
    <Facts facts={[
      ["cluster network", status.enabled ? "on" : "off"],
      ["MTU", status.mtu],
      ["floating IP", floating ? <code>{floating.address}</code> : "none"],
      ["floating IP holder", floating && <Holder floating={floating} />],
    ]} />
  </>
}

function searchedTexts({ id, networks, ports, backends }: Service): (string | null)[] {
  return [
    id,
    ...networks.flatMap(network => [network.name, network.virtual_ip]),
    ...ports.map(port => String(port.published ?? "")),
    ...backends.flatMap(backend => Object.values(backend.addresses)),
  ]
}

function Services() {
  const [search, setSearch] = useState("")
  const { data, error } = useLive<ServiceList>("/v1/services")
  const services = data?.services.filter(service => matches(search, searchedTexts(service).join(" ")))
  return <section>
    <header class="bar">
      <h2>Services</h2>
      <Search label="Search name or address" value={search} onInput={setSearch} />
    </header>
    {services ? <>
      <ServiceTable services={services} empty={search ? "No service matches." : "No services yet."} />
      <h2>Backends</h2>
      <BackendTable services={services} empty={search ? "No backend matches." : "No instances are on the cluster network."} />
    </> : <Empty error={error} />}
  </section>
}

export function NetworkPage() {
  const { data: status, error } = useLive<NetworkStatus>("/v1/network")
  const networks = useLive<NetworkList>("/v1/networks")
  // A tunnel has no meaningful state while nothing uses the network.
  const isUsed = status?.enabled || status?.floating_ip || networks.data?.networks.length
  return <>
    <h1>Network</h1>
    {status ? <Status status={status} /> : <Empty error={error} />}
    {status && Boolean(isUsed) && <><h2>Tunnels</h2><TunnelTable nodes={status.nodes} /></>}
    <h2>Networks</h2>
    {networks.data ? <NetworkTable networks={networks.data.networks} /> : <Empty error={networks.error} />}
    <Services />
  </>
}
