import type { Problem, Status, Verdict } from "../net/container_api.ts"
import type { Tone } from "../parts/badge.tsx"
import { count } from "../text/time.ts"

/** The part of a status that both services have. */
export type Condition = Pick<Status, "state" | "problems">

export const SEVERITY_TONES: Record<Condition["state"] | Problem["severity"], Tone> = {
  ok: "good", notice: "plain", unknown: "wait", warning: "wait", critical: "bad",
}

/** In the order in which the states need attention. */
export const VERDICT_TONES: Record<Verdict["state"], Tone> = {
  failed: "bad", degraded: "wait", unknown: "wait", progressing: "busy", up: "good", stopped: "plain",
}

const ATTENTION = Object.keys(VERDICT_TONES)

export function stateOf({ verdict }: { verdict?: Verdict }): Verdict["state"] {
  return verdict?.state ?? "unknown"
}

export function needsAttention(item: { verdict?: Verdict }): boolean {
  return stateOf(item) !== "up" && stateOf(item) !== "stopped"
}

/** Failed items come first. Items of the same state keep their order. */
export function byAttention<Item extends { verdict?: Verdict }>(items: Item[]): Item[] {
  return items.toSorted((left, right) => ATTENTION.indexOf(stateOf(left)) - ATTENTION.indexOf(stateOf(right)))
}

export function withoutNotices(problems: Problem[]): Problem[] {
  return problems.filter(problem => problem.severity !== "notice")
}

/** `healthy`, or for example `critical: 3 problems`. */
export function conditionText({ state, problems }: Condition): string {
  return state === "ok" ? "healthy" : `${state}: ${count(withoutNotices(problems).length, "problem")}`
}
