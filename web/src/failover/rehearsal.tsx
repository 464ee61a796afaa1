import { useState } from "preact/hooks"
import { ask } from "../net/ask.ts"
import type { Node, Rehearsal } from "../net/container_api.ts"
import { linkTo } from "../net/route.ts"
import { useDoing } from "../parts/action.tsx"
import { Badge } from "../parts/badge.tsx"
import { Notice } from "../parts/notice.tsx"
import { Table } from "../parts/table.tsx"
import { rounded } from "../text/duration.ts"

function Outcome({ node, quorum, noticed_in, instances }: Rehearsal) {
  if (!quorum) {
    return <Notice tone="bad" title={`Without node ${node}, the cluster would lose quorum.`}>
      {" "}No instances would move, and the remaining nodes would stop their containers.
    </Notice>
  }
  return <>
    <p role="status">The cluster would mark node {node} unreachable within {rounded(noticed_in)}.</p>
    <Table caption={`If node ${node} failed`} rows={instances} keyOf={instance => instance.id} empty="No instances would need to move."
      columns={[
        { title: "instance", kind: "name", show: ({ id }) => <a href={linkTo("instances", id)}>{id}</a> },
        { title: "new node", show: ({ to }) => to ?? <Badge tone="bad">none</Badge> },
        { title: "starts within", kind: "number", show: instance => instance.in && rounded(instance.in) },
        { title: "reason", kind: "prose", show: ({ why }) => why },
      ]} />
  </>
}

/** What would come of it if a node died now, as the scheduler decides it. Nothing is changed. */
export function RehearsalForm({ nodes }: { nodes: Node[] }) {
  const [node, setNode] = useState(nodes[0]?.name ?? "")
  const [outcome, setOutcome] = useState<Rehearsal>()
  const doing = useDoing()
  const rehearse = (event: Event) => {
    event.preventDefault()
    void doing.run(async () => setOutcome(await ask<Rehearsal>(`/v1/nodes/${encodeURIComponent(node)}/rehearsal`)))
  }
  return <form onSubmit={rehearse}>
    <div class="actions">
      <label for="rehearsed">Simulate the failure of node</label>
      <select id="rehearsed" value={node} onChange={event => setNode(event.currentTarget.value)}>
        {nodes.map(({ name }) => <option>{name}</option>)}
      </select>
      <button disabled={doing.isBusy || node === ""}>Simulate</button>
    </div>
    {doing.error && <Notice tone="bad">{doing.error}</Notice>}
    {outcome && <Outcome {...outcome} />}
  </form>
}
