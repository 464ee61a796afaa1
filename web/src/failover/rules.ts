import type { Settings } from "../net/container_api.ts"
import { durationText, parseDuration } from "../text/duration.ts"

export const DURATIONS = ["probe_interval", "fence_timeout", "node_timeout", "stop_grace"] as const
export type DurationName = typeof DURATIONS[number]
export type FieldName = DurationName | "drive_timeout" // The timing chart does not use drive_timeout.

/** The settings as somebody edits them. */
export type Draft = Pick<Settings, FieldName | "handover">
export type Times = Record<DurationName, number>

const MOST_GRACE_MS = 600_000
const MOST_TIMEOUT_MS = 7 * 24 * 3_600_000

/** None while one of them is no duration. */
export function timesOf(draft: Draft): Times | undefined {
  const times = DURATIONS.map(name => [name, parseDuration(draft[name])] as const)
  return times.some(([, ms]) => ms === undefined) ? undefined : Object.fromEntries(times) as Times
}

/** The rule that each value breaks (claim C14). The node judges again; this only says it earlier. */
export function brokenRules(draft: Draft): Partial<Record<FieldName, string>> {
  const broken: Partial<Record<FieldName, string>> = {}
  for (const name of [...DURATIONS, "drive_timeout"] as const) {
    const text = draft[name]
    if (text !== undefined && parseDuration(text) === undefined) broken[name] = "Must be a duration such as 250ms, 30s, 10m or 1h30m."
  }
  const ms = (name: DurationName) => parseDuration(draft[name]) ?? NaN
  const below = (name: DurationName, other: DurationName) => {
    if (ms(name) >= ms(other)) broken[name] = `Must be shorter than ${other} (${durationText(ms(other))}).`
  }
  below("probe_interval", "fence_timeout")
  below("fence_timeout", "node_timeout")
  if (ms("probe_interval") === 0) broken.probe_interval = "Must be longer than 0."
  if (ms("node_timeout") > MOST_TIMEOUT_MS) broken.node_timeout = "Must be at most 168h."
  if (ms("stop_grace") < 1 || ms("stop_grace") > MOST_GRACE_MS) broken.stop_grace = "Must be from 1ms to 10m."
  return broken
}
