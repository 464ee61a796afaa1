import type { EventList, FailoverList, InstanceList, NodeList, Readiness, Settings } from "../net/container_api.ts"
import { useLive } from "../net/live.ts"
import { Empty, Notice } from "../parts/notice.tsx"
import { prose } from "../parts/prose.tsx"
import { AwayTable } from "./away_table.tsx"
import { Handovers } from "./handovers.tsx"
import { Incidents } from "./incidents.tsx"
import { Probes } from "./probes.tsx"
import { RehearsalForm } from "./rehearsal.tsx"
import { SettingsForm } from "./settings_form.tsx"

/** Claim C16, word for word as the daemon logs it. */
function Warnings({ warnings }: { warnings: string[] }) {
  if (warnings.length === 0) return null
  return <Notice tone="wait" title="Failover warnings">
    <ul>{warnings.map(warning => <li>{prose(warning)}</li>)}</ul>
  </Notice>
}

/** Rule Q30. */
function UnfencedDrives({ drives }: { drives: string[] }) {
  if (drives.length === 0) return null
  return <Notice tone="wait" title={`No storage fence for ${drives.join(", ")}: `}>A failed node's cached writes can overwrite data after
    a failover, and a container that hangs on the drive does not fail over. Give the drive <code>type: cephfs</code> or
    a <code>fence_command</code>.</Notice>
}

/** Everything about what happens when a node drops out: what is going on, then what is set, then what was. */
export function FailoverPage({ ready }: { ready: Readiness }) {
  const settings = useLive<Settings>("/v1/settings/failover")
  const nodes = useLive<NodeList>("/v1/nodes")
  const instances = useLive<InstanceList>("/v1/instances")
  const failovers = useLive<FailoverList>("/v1/failovers")
  const events = useLive<EventList>("/v1/events?limit=1000", 2000)
  return <>
    <h1>Failover</h1>
    {settings.data && <Warnings warnings={settings.data.warnings} />}
    {settings.data && <UnfencedDrives drives={settings.data.unfenced_drives} />}
    <section aria-labelledby="nodes-now">
      <h2 id="nodes-now">Nodes</h2>
      {nodes.data ? <Probes nodes={nodes.data.nodes} ready={ready} /> : <Empty error={nodes.error} />}
    </section>
    <section aria-labelledby="handovers">
      <h2 id="handovers">Handovers</h2>
      {instances.data ? <Handovers instances={instances.data} /> : <Empty error={instances.error} />}
    </section>
    <section aria-labelledby="away">
      <h2 id="away">Moved instances</h2>
      <p class="hint">After a failover, instances stay on their new node until you move them back.</p>
      {events.data && instances.data && nodes.data
        ? <AwayTable events={events.data.events} instances={instances.data} nodes={nodes.data.nodes} /> : <Empty />}
    </section>
    <section aria-labelledby="settings">
      <h2 id="settings">Settings</h2>
      {settings.data ? <SettingsForm settings={settings.data} /> : <Empty error={settings.error} />}
    </section>
    <section aria-labelledby="rehearsal">
      <h2 id="rehearsal">Failover dry run</h2>
      {nodes.data ? <RehearsalForm nodes={nodes.data.nodes} /> : <Empty error={nodes.error} />}
    </section>
    <section aria-labelledby="incidents">
      <h2 id="incidents">Incidents</h2>
      {failovers.data ? <Incidents failovers={failovers.data.failovers} /> : <Empty error={failovers.error} />}
    </section>
  </>
}
