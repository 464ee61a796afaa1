import type { Failover } from "../net/container_api.ts"
import { parseDuration, roughly } from "../text/duration.ts"
import { count } from "../text/time.ts"

export interface Step {
  at: number
  tells: string
  tone: "bad" | "wait" | "good"
}

/** An incident in the order in which it went. */
export function stepsOf(failover: Failover): Step[] {
  if (failover.unreachable_at === null) return []
  const flagged = Date.parse(failover.unreachable_at)
  const silent = parseDuration(failover.silent_before) ?? 0
  const steps: Step[] = [
    { at: flagged - silent, tone: "wait", tells: "last probe response" },
    { at: flagged, tone: "bad", tells: `marked unreachable after ${roughly(silent)}` },
  ]
  if (failover.last_placed_at !== null) {
    steps.push({ at: Date.parse(failover.last_placed_at), tone: failover.placed < failover.instances ? "wait" : "good",
      tells: `${failover.placed} of ${count(failover.instances, "instance")} rescheduled` })
  }
  if (failover.back_at !== null) steps.push({ at: Date.parse(failover.back_at), tone: "good", tells: "reachable again" })
  return steps.sort((a, b) => a.at - b.at)
}
