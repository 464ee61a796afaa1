import { parseDuration } from "../text/duration.ts"
import type { Times } from "./rules.ts"

// The timing argument of docs/concepts/container-failover.md, in milliseconds after a node was cut off.

/** One kind of container on the node that was cut off. */
export interface StopRow {
  who: string
  graceMs: number
  goneAt: number
  isLate: boolean // It may still be stopping when its work is placed elsewhere: claim C16.
}

export interface Timing {
  fenceAt: number
  placedAt: number
  /** When what writes to a replicated drive may start elsewhere, with the default grace (rule Q26). */
  writesAt: number
  rows: StopRow[]
  endAt: number
}

// As containers/model/quorum/timing.h has them.
const RECENT_MS = 1500
const WATCH_MS = 250
const GUARD_KILL_MS = 1000

/** `graces`: of services that have their own. The longest come first. */
export function timingOf(times: Times, graces: { service: string, stop_grace: string }[]): Timing {
  const row = (who: string, graceMs: number): StopRow => {
    const goneAt = times.fence_timeout + graceMs
    return { who, graceMs, goneAt, isLate: goneAt >= times.node_timeout }
  }
  const own = graces.map(({ service, stop_grace }) => row(service, parseDuration(stop_grace) ?? 0))
  own.sort((a, b) => b.goneAt - a.goneAt || a.who.localeCompare(b.who))
  const rows = [row(own.length > 0 ? "All other services" : "All services", times.stop_grace), ...own]
  const afterlife = 1.001 * (RECENT_MS + times.fence_timeout + WATCH_MS + times.stop_grace + GUARD_KILL_MS)
  const writesAt = Math.max(times.node_timeout, afterlife)
  const latest = Math.max(writesAt, ...rows.map(one => one.goneAt))
  return { fenceAt: times.fence_timeout, placedAt: times.node_timeout, writesAt, rows, endAt: 1.08 * latest }
}
