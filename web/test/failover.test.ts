import assert from "node:assert/strict"
import { test } from "node:test"
import { awayFrom } from "../src/failover/away.ts"
import { stepsOf } from "../src/failover/incident.ts"
import type { Draft } from "../src/failover/rules.ts"
import { brokenRules, timesOf } from "../src/failover/rules.ts"
import { timingOf } from "../src/failover/timing.ts"

const USUAL: Draft =
  { probe_interval: "5s", fence_timeout: "15s", node_timeout: "30s", stop_grace: "10s", handover: "safe" }

test("each value is told the rule that it breaks (claim C14)", () => {
  assert.deepEqual(brokenRules(USUAL), {})
  assert.deepEqual(brokenRules({ ...USUAL, probe_interval: "15s" }),
    { probe_interval: "Must be shorter than fence_timeout (15s)." })
  assert.deepEqual(brokenRules({ ...USUAL, fence_timeout: "1m" }),
    { fence_timeout: "Must be shorter than node_timeout (30s)." })
  assert.deepEqual(brokenRules({ ...USUAL, stop_grace: "10m1ms" }), { stop_grace: "Must be from 1ms to 10m." })
  assert.deepEqual(Object.keys(brokenRules({ ...USUAL, node_timeout: "soon" })), ["node_timeout"])
  assert.deepEqual(Object.keys(brokenRules({ ...USUAL, probe_interval: "0s" })), ["probe_interval"])
})

test("a service that may outlast the node timeout is late (claim C16)", () => {
  const timing = timingOf(timesOf(USUAL)!, [{ service: "shop.web", stop_grace: "1s" }, { service: "shop.db", stop_grace: "15s" }])
  assert.deepEqual(timing.rows.map(({ who, goneAt, isLate }) => [who, goneAt, isLate]),
    [["All other services", 25_000, false], ["shop.db", 30_000, true], ["shop.web", 16_000, false]])
})

test("what writes to a replicated drive starts elsewhere only when the old copy must be gone (rule Q26)", () => {
  assert.equal(timingOf(timesOf(USUAL)!, []).writesAt, 30_000)
  const slow = timingOf(timesOf({ ...USUAL, stop_grace: "1m" })!, [])
  assert.ok(slow.writesAt > 15_000 + 60_000 + 2_000)
  assert.ok(slow.endAt > slow.writesAt)
})

const event = (what: string, fields = {}) => ({ index: 0, at: "", what, text: "", fields })
const placed = (instance: string, node: string) => event("instance-placed", { instance, node })
const runsOn = (id: string, node: string | null) => ({
  id, node, stack: "", service: "", slot: 1, epoch: 1, desired: "running" as const, state: "running", container: null,
  why: null, restarts: 0, exit_code: null, seen_at: null,
})

test("what a failover moved away can be moved back, until somebody decides otherwise (claim C04)", () => {
  const history = [placed("shop.db.1", "b"), placed("shop.web.1", "a"), event("node-unreachable", { node: "b" }),
    placed("shop.db.1", "a"), event("node-reachable", { node: "b" })]
  const now = [runsOn("shop.db.1", "a"), runsOn("shop.web.1", "a")]
  assert.deepEqual(awayFrom(history, now).map(({ instance, from }) => [instance.id, from]), [["shop.db.1", "b"]])
  assert.deepEqual(awayFrom([...history, event("instance-moved", { instance: "shop.db.1", node: "b" })], now), [])
  assert.deepEqual(awayFrom(history, [runsOn("shop.db.1", null)]), [])
})

test("an event without fields moves no instance", () => {
  const history = [placed("shop.db.1", "b"), event("node-unreachable"), event("instance-placed")]
  assert.deepEqual(awayFrom(history, [runsOn("shop.db.1", "a")]), [])
})

test("an incident is told in the order in which it went", () => {
  const failover = { node: "b", unreachable_at: "2026-01-01T00:00:31Z", silent_before: "31s", instances: 2, placed: 2,
    last_placed_at: "2026-01-01T00:00:33Z", back_at: "2026-01-01T00:05:00Z" }
  assert.deepEqual(stepsOf(failover).map(step => [(step.at - Date.parse("2026-01-01T00:00:00Z")) / 1000, step.tells]),
    [[0, "last probe response"], [31, "marked unreachable after 31 s"], [33, "2 of 2 instances rescheduled"], [300, "reachable again"]])
  assert.equal(stepsOf({ ...failover, last_placed_at: null, back_at: null }).length, 2)
})
