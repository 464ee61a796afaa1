import type { BalanceStep } from "../net/stream_api.ts"
import { roughly } from "../text/duration.ts"
import { count } from "../text/time.ts"

const RETRY_MS = 500
// Changing traffic can produce new moves indefinitely, and a forgotten tab must not keep moving streams.
export const MAX_RUN_MS = 10 * 60_000

export interface RebalancePorts {
  step: () => Promise<BalanceStep>
  report: (progress: string) => void
  sleep: (ms: number) => Promise<void>
  now: () => number
}

/** Repeats the step until no move is left, and returns the number of moves. Returns undefined if `signal` aborts. */
export async function rebalance(ports: RebalancePorts, signal: AbortSignal): Promise<number | undefined> {
  const deadline = ports.now() + MAX_RUN_MS
  let moved = 0
  while (!signal.aborted) {
    const { started, remaining, pending, waiting_for: reason } = await ports.step()
    if (started + remaining + pending === 0) return moved
    moved += started
    const progress = `Started ${moved.toLocaleString("en")} of ${count(moved + remaining, "move")}.` +
      (reason === "" ? "" : ` Waiting because ${reason}.`)
    if (ports.now() >= deadline) {
      throw new Error(`The rebalance did not finish within ${roughly(MAX_RUN_MS)}. ${progress} Run it again to continue.`)
    }
    ports.report(progress)
    if (started === 0) await ports.sleep(RETRY_MS)
  }
  return undefined
}
