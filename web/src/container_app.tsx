import { BackupPage } from "./backup/backup_page.tsx"
import { EventsPage } from "./events/events_page.tsx"
import { FailoverPage } from "./failover/failover_page.tsx"
import { ConfigPage } from "./files/config_page.tsx"
import { FilesPage } from "./files/files_page.tsx"
import { InstancePage } from "./instances/instance_page.tsx"
import { InstancesPage } from "./instances/instances_page.tsx"
import type { Ready } from "./net/container.ts"
import { useRoute } from "./net/route.ts"
import { NetworkPage } from "./network/network_page.tsx"
import { NodePage } from "./nodes/node_page.tsx"
import { NodesPage } from "./nodes/nodes_page.tsx"
import { Badge } from "./parts/badge.tsx"
import { Frame } from "./parts/frame.tsx"
import { NewStackPage } from "./stacks/new_stack_page.tsx"
import { StackPage } from "./stacks/stack_page.tsx"
import { StacksPage } from "./stacks/stacks_page.tsx"
import { VolumesPage } from "./volumes/volumes_page.tsx"

const PLACES = [
  { path: "failover", title: "Failover" },
  { path: "nodes", title: "Nodes" },
  { path: "stacks", title: "Stacks" },
  { path: "instances", title: "Instances" },
  { path: "volumes", title: "Volumes" },
  { path: "network", title: "Network" },
  { path: "files", title: "Configs and secrets" },
  { path: "events", title: "Events" },
  { path: "backup", title: "Backup" },
]

function pageOf(ready: Ready, place: string, name: string | undefined) {
  switch (place) {
    case "nodes": return name === undefined ? <NodesPage /> : <NodePage key={name} name={name} />
    case "stacks": return name === undefined ? <StacksPage /> : <StackPage key={name} name={name} />
    case "new-stack": return <NewStackPage />
    case "instances": return name === undefined ? <InstancesPage /> : <InstancePage key={name} id={name} />
    case "volumes": return <VolumesPage />
    case "network": return <NetworkPage />
    case "files": return name === undefined ? <FilesPage /> : <ConfigPage key={name} name={name} />
    case "events": return <EventsPage />
    case "backup": return <BackupPage />
    default: return <FailoverPage ready={ready} />
  }
}

function State({ ready }: { ready: Ready }) {
  return <>
    {ready.ready ? <Badge tone="good">ready</Badge> : <Badge tone="wait">{ready.reason ?? "not ready"}</Badge>}
    {" "}{ready.leader === ready.node ? "leader" : ready.leader === null ? "no leader" : `leader is ${ready.leader}`}
  </>
}

export function ContainerApp({ ready }: { ready: Ready }) {
  const [place = "failover", name] = useRoute()
  return <Frame node={<>node <b>{ready.node}</b></>} state={<State ready={ready} />} places={PLACES}
    at={place === "new-stack" ? "stacks" : place}>
    {pageOf(ready, place, name)}
  </Frame>
}
