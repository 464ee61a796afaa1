import type { Balance, NodeLoad } from "../net/stream_api.ts"
import { Badge } from "../parts/badge.tsx"
import { Table } from "../parts/table.tsx"
import { bytesText } from "../text/time.ts"
import { deviationText } from "./share.ts"

const numbers = new Intl.NumberFormat("en", { maximumFractionDigits: 1 })
const rateText = (bytes: number) => `${bytesText(bytes)}/s`

function Load({ load, share, format }: { load: number, share: number, format: (value: number) => string }) {
  const deviation = deviationText(load, share)
  return <>{format(load)}{deviation !== "" && <span class="hint"> ({deviation})</span>}</>
}

export function LoadTable({ nodes }: { nodes: NodeLoad[] }) {
  return <Table caption="Load of each node" rows={nodes} keyOf={node => node.node} empty="No nodes yet." columns={[
    { title: "node", kind: "name", show: node => node.node },
    { title: "state", show: node => node.live ? <Badge tone="good">live</Badge> : <Badge tone="bad">fenced</Badge> },
    { title: "mode", show: node => <Badge tone={node.mode === "active" ? "plain" : "wait"}>{node.mode}</Badge> },
    { title: "slots", kind: "number", show: node => node.slots },
    { title: "streams", kind: "number",
      show: node => <Load load={node.streams} share={node.share_streams} format={numbers.format} /> },
    { title: "share of streams", kind: "number", show: node => numbers.format(node.share_streams) },
    { title: "traffic", kind: "number",
      show: node => <Load load={node.bytes_per_s} share={node.share_bytes_per_s} format={rateText} /> },
    { title: "share of traffic", kind: "number", show: node => rateText(node.share_bytes_per_s) },
    { title: "pinned streams", kind: "number", show: node => numbers.format(node.pinned) },
  ]} />
}

export function MoveTable({ balance }: { balance: Balance }) {
  // Names are not unique: a deleted stream that a fork still uses also moves.
  const rows = balance.moves.map((move, index) => ({ ...move, index }))
  return <>
    <Table caption="Planned moves" rows={rows} keyOf={move => move.index} empty="No stream needs to move." columns={[
      { title: "stream", kind: "wide", show: move => move.stream },
      { title: "from node", kind: "number", show: move => move.from },
      { title: "to node", kind: "number", show: move => move.to },
    ]} />
    {balance.total_moves > rows.length &&
      <p class="more">Showing the first {rows.length} of about {numbers.format(balance.total_moves)} moves.</p>}
  </>
}

export function PinTable({ balance }: { balance: Balance }) {
  const total = balance.nodes.reduce((sum, node) => sum + node.pinned, 0)
  return <>
    <Table caption="Pinned streams" rows={balance.pins} keyOf={pin => pin.stream} empty="No stream is pinned." columns={[
      { title: "stream", kind: "wide", show: pin => pin.stream },
      { title: "pinned to node", kind: "number", show: pin => pin.node },
    ]} />
    {total > balance.pins.length &&
      <p class="more">Showing the first {balance.pins.length} of {numbers.format(total)} pinned streams.</p>}
  </>
}
