import { useState } from "preact/hooks"
import { change } from "../net/ask.ts"
import { useLive } from "../net/live.ts"
import type { SlotsRequest, StreamNode, StreamNodeList } from "../net/stream_api.ts"
import { useDoing } from "../parts/action.tsx"
import { Badge } from "../parts/badge.tsx"
import { Dialog } from "../parts/dialog.tsx"
import { Empty } from "../parts/notice.tsx"
import { Table } from "../parts/table.tsx"

function SlotsDialog({ node, onClose }: { node: StreamNode, onClose: () => void }) {
  const [slots, setSlots] = useState(node.slots)
  const doing = useDoing()
  const save = () => doing.run(async () => {
    await change("POST", `/admin/nodes/${node.id}`, { slots } satisfies SlotsRequest)
    onClose()
  })
  return <Dialog title={`Slots of node ${node.id}`} action="Save" isReady={slots >= 1} doing={doing} onAgree={save} onClose={onClose}>
    <div class="field">
      <label for="slots">slots</label>
      <input id="slots" type="number" min={1} max={1_000_000} value={slots} onInput={event => setSlots(event.currentTarget.valueAsNumber)} />
      <span class="hint">New streams are assigned to nodes in proportion to their slots. Existing streams move only in a rebalance.</span>
    </div>
  </Dialog>
}

export function StreamNodesPage() {
  const [editing, setEditing] = useState<StreamNode>()
  const { data, error } = useLive<StreamNodeList>("/admin/nodes")
  return <>
    <h1>Nodes</h1>
    {data ? <Table caption="Nodes" rows={data.nodes} keyOf={node => node.id} empty="No nodes yet."
      columns={[
        { title: "node", kind: "name", show: node => <>{node.id}{node.local && <span class="hint"> (this node)</span>}</> },
        { title: "state", show: node => <>
          {node.fenced ? <Badge tone="bad">fenced</Badge> : <Badge tone="good">live</Badge>}
          {node.mode === "draining" && <> <Badge tone="wait">draining</Badge></>}
          {node.lease_holder && " lease holder"}
        </> },
        { title: "address", show: node => node.address },
        { title: "streams", kind: "number", show: node => node.streams },
        { title: "active streams", kind: "number", show: node => node.open_streams },
        { title: "heartbeats", kind: "number", show: node => node.heartbeats },
        { title: "epoch", kind: "number", show: node => node.epoch },
        { title: "slots", kind: "number", show: node => <button aria-label={`Change the slots of node ${node.id}, currently ${node.slots}`}
          onClick={() => setEditing(node)}>{node.slots} …</button> },
      ]} /> : <Empty error={error} />}
    {editing && <SlotsDialog node={editing} onClose={() => setEditing(undefined)} />}
  </>
}
