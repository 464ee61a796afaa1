import { useEffect, useState } from "preact/hooks"
import { change } from "../net/ask.ts"
import type { AutoBalanceRequest, BalanceStep } from "../net/stream_api.ts"
import { useDoing } from "../parts/action.tsx"
import { Dialog } from "../parts/dialog.tsx"
import { Notice } from "../parts/notice.tsx"
import { rebalance } from "./rebalance.ts"

/** Turns automatic balancing on or off, as `turnOn` specifies. */
export function AutomaticDialog({ turnOn, onClose }: { turnOn: boolean, onClose: () => void }) {
  const doing = useDoing()
  const save = () => doing.run(async () => {
    await change("POST", "/admin/balance", { auto: turnOn } satisfies AutoBalanceRequest)
    onClose()
  })
  const action = turnOn ? "Turn on" : "Turn off"
  return <Dialog title={`${action} automatic balancing`} action={action} doing={doing} onAgree={save} onClose={onClose}>
    <p>{turnOn ? "The lease holder will move streams when a node is far from its share, for example after a node joins."
      : "The cluster will no longer move streams to even out the load. Failovers and drains still move streams."}</p>
    <p class="hint">The setting applies to the whole cluster.</p>
  </Dialog>
}

/** Runs a rebalance from the browser. Closing the dialog stops the run after its current step. */
export function RebalanceDialog({ onDone, onClose }: { onDone: (moved: number) => void, onClose: () => void }) {
  const doing = useDoing()
  const [progress, setProgress] = useState<string>()
  const [closed] = useState(() => new AbortController())
  useEffect(() => () => closed.abort(), [closed])
  const run = () => doing.run(async () => {
    setProgress(undefined)
    const moved = await rebalance({
      step: () => change<BalanceStep>("POST", "/admin/balance/step"),
      report: setProgress,
      sleep: ms => new Promise(resolve => setTimeout(resolve, ms)),
      now: () => performance.now(),
    }, closed.signal)
    if (moved !== undefined && !closed.signal.aborted) onDone(moved)
  })
  return <Dialog title="Rebalance the cluster" action="Rebalance" doing={doing} onAgree={run} onClose={onClose}>
    <p>Streams move in steps, and each step makes a new plan. Requests to a stream are delayed while it moves.</p>
    <p class="hint">Keep this dialog open. Cancel stops the rebalance, but moves that have started still finish.</p>
    {doing.isBusy && progress && <Notice tone="wait">{progress}</Notice>}
  </Dialog>
}
