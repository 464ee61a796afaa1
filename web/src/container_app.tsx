import { BackupPage } from "./backup/backup_page.tsx"
import { EventsPage } from "./events/events_page.tsx"
import { FailoverPage } from "./failover/failover_page.tsx"
import { ConfigPage } from "./files/config_page.tsx"
import { FilesPage } from "./files/files_page.tsx"
import { InstancePage } from "./instances/instance_page.tsx"
import { InstancesPage } from "./instances/instances_page.tsx"
import type { Readiness, Status } from "./net/container_api.ts"
import type { Live } from "./net/live.ts"
import { useRoute } from "./net/route.ts"
import { NetworkPage } from "./network/network_page.tsx"
import { NodePage } from "./nodes/node_page.tsx"
import { NodesPage } from "./nodes/nodes_page.tsx"
import { OverviewPage } from "./overview/overview_page.tsx"
import { Frame } from "./parts/frame.tsx"
import { NewStackPage } from "./stacks/new_stack_page.tsx"
import { StackPage } from "./stacks/stack_page.tsx"
import { StacksPage } from "./stacks/stacks_page.tsx"
import { StatusContext, useLiveStatus } from "./status/use_status.ts"
import { VolumesPage } from "./volumes/volumes_page.tsx"

const PLACES = [
  { path: "overview", title: "Overview" },
  { path: "nodes", title: "Nodes" },
  { path: "stacks", title: "Stacks" },
  { path: "instances", title: "Instances" },
  { path: "failover", title: "Failover" },
  { path: "volumes", title: "Volumes" },
  { path: "network", title: "Network" },
  { path: "files", title: "Configs and secrets" },
  { path: "events", title: "Events" },
  { path: "backup", title: "Backup" },
]

function pageOf(ready: Readiness, status: Live<Status>, place: string, name: string | undefined) {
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
    case "failover": return <FailoverPage ready={ready} />
    default: return <OverviewPage status={status} />
  }
}

export function ContainerApp({ ready }: { ready: Readiness }) {
  const [place = "overview", name] = useRoute()
  const status = useLiveStatus<Status>("/v1/status")
  return <StatusContext.Provider value={status.data}>
    <Frame node={<>node <b>{ready.node}</b>{ready.leader === ready.node && ", leader"}</>} ready={ready} status={status}
      lacksQuorum={!ready.quorum || status.data?.quorum === false} places={PLACES} at={place === "new-stack" ? "stacks" : place}>
      {pageOf(ready, status, place, name)}
    </Frame>
  </StatusContext.Provider>
}
