import { BalancePage } from "./balance/balance_page.tsx"
import type { Live } from "./net/live.ts"
import { useLive } from "./net/live.ts"
import { useRoute } from "./net/route.ts"
import type { ClusterStatus, NodeReadiness, Status } from "./net/stream_api.ts"
import { Frame } from "./parts/frame.tsx"
import type { Condition } from "./status/condition.ts"
import { useLiveStatus } from "./status/use_status.ts"
import { StreamBackupsPage } from "./streams/backups_page.tsx"
import { OverviewPage } from "./streams/overview_page.tsx"
import { StreamNodesPage } from "./streams/nodes_page.tsx"
import { StreamPage } from "./streams/stream_page.tsx"
import { StreamsPage } from "./streams/streams_page.tsx"
import { TakeoversPage } from "./streams/takeovers_page.tsx"
import { TopicsPage } from "./topics/topics_page.tsx"

const TOPICS = { path: "topics", title: "Topics and groups" }
const PLACES = [
  { path: "overview", title: "Overview" },
  { path: "nodes", title: "Nodes" },
  { path: "balance", title: "Balance" },
  { path: "streams", title: "Streams" },
  TOPICS,
  { path: "failovers", title: "Failovers" },
  { path: "backups", title: "Backups" },
]

function pageOf(place: string, name: string | undefined, cluster: ClusterStatus | undefined, status: Live<Condition>) {
  switch (place) {
    case "nodes": return <StreamNodesPage />
    case "balance": return <BalancePage />
    case "streams": return name === undefined ? <StreamsPage /> : <StreamPage key={name} name={name} />
    case "topics": return <TopicsPage />
    case "failovers": return <TakeoversPage />
    case "backups": return <StreamBackupsPage cluster={cluster} />
    default: return <OverviewPage status={status} />
  }
}

export function StreamApp({ ready }: { ready: NodeReadiness }) {
  const [place = "overview", name] = useRoute()
  const { data: cluster } = useLive<ClusterStatus>("/admin/cluster", 5000)
  const node = cluster && <>cluster {cluster.cluster_id}, node <b>{cluster.node_id}</b></>
  const status = useLiveStatus<Status>("/admin/status")
  const places = PLACES.filter(one => one !== TOPICS || cluster?.kafka)
  return <Frame node={node} ready={ready} status={status} isPartial={status.data?.nodes.length !== 1} places={places} at={place}>
    {pageOf(place, name, cluster, status)}
  </Frame>
}
