import { useState } from "preact/hooks"
import { useLive } from "../net/live.ts"
import type { Balance } from "../net/stream_api.ts"
import { Badge } from "../parts/badge.tsx"
import { Facts } from "../parts/facts.tsx"
import { Notice } from "../parts/notice.tsx"
import { Warnings } from "../parts/warnings.tsx"
import { NoData } from "../streams/no_data.tsx"
import { count } from "../text/time.ts"
import { AutomaticDialog, RebalanceDialog } from "./balance_dialogs.tsx"
import { LoadTable, MoveTable, PinTable } from "./balance_tables.tsx"

// The node reads every stream's row for this request.
const POLL_MS = 2000

/** Stays mounted while `balance` is missing, so that one failed poll does not stop a running rebalance. */
function Actions({ balance, onChange }: { balance: Balance | undefined, onChange: () => void }) {
  const [dialog, setDialog] = useState<"on" | "off" | "rebalance">()
  const [moved, setMoved] = useState<number>()
  const open = (name: typeof dialog) => {
    setMoved(undefined)
    setDialog(name)
  }
  const close = () => {
    setDialog(undefined)
    onChange()
  }
  const finish = (streams: number) => {
    setMoved(streams)
    close()
  }
  return <>
    <div class="bar">
      <h1>Balance</h1>
      {balance?.available && <>
        <button type="button" onClick={() => open(balance.auto ? "off" : "on")}>
          Turn {balance.auto ? "off" : "on"} automatic balancing …
        </button>
        <button type="button" class="primary" disabled={balance.total_moves === 0} onClick={() => open("rebalance")}>
          Rebalance …
        </button>
      </>}
    </div>
    {moved !== undefined && <Notice tone="good">{`The rebalance finished after ${count(moved, "move")}.`}</Notice>}
    {dialog === "rebalance" && <RebalanceDialog onDone={finish} onClose={close} />}
    {(dialog === "on" || dialog === "off") && <AutomaticDialog turnOn={dialog === "on"} onClose={close} />}
  </>
}

function State({ balance }: { balance: Balance }) {
  if (balance.nodes.length === 1) return <Badge tone="plain">single node</Badge>
  if (balance.pending_transfers > 0) return <Badge tone="wait">moving streams</Badge>
  return balance.balanced ? <Badge tone="good">balanced</Badge> : <Badge tone="wait">unbalanced</Badge>
}

function Content({ balance }: { balance: Balance }) {
  return <>
    <Warnings warnings={balance.warnings} />
    <Facts facts={[
      ["state", <State balance={balance} />],
      ["automatic balancing", balance.auto ? "on" : "off"],
      ["planned moves", balance.total_moves.toLocaleString("en")],
      ["stream transfers in progress", balance.pending_transfers],
    ]} />
    <h2>Nodes</h2>
    <p class="hint">
      A node's share is proportional to its slots. Traffic counts appended bytes. Percentages show the distance from the share.
    </p>
    <LoadTable nodes={balance.nodes} />
    <h2>Planned moves</h2>
    {balance.nodes.length === 1 ? <p class="empty">There is only one node, so there is nothing to balance.</p>
      : <MoveTable balance={balance} />}
    <h2>Pinned streams</h2>
    <p class="hint">
      Balancing keeps a pinned stream on its node. <code>clouduler admin transfer</code> pins a stream,
      and <code>clouduler admin unpin</code> removes the pin.
    </p>
    <PinTable balance={balance} />
  </>
}

export function BalancePage() {
  const live = useLive<Balance>("/admin/balance", POLL_MS)
  return <>
    <Actions balance={live.data} onChange={live.refresh} />
    {live.data ? <Content balance={live.data} /> : <NoData live={live} feature="balancing" />}
  </>
}
