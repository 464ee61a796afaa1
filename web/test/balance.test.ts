import assert from "node:assert/strict"
import { test } from "node:test"
import { MAX_RUN_MS, rebalance } from "../src/balance/rebalance.ts"
import { deviationText } from "../src/balance/share.ts"
import type { BalanceStep } from "../src/net/stream_api.ts"

const step = (started: number, remaining: number, pending: number, reason = ""): BalanceStep =>
  ({ started, remaining, pending, waiting_for: reason })

/** Returns the steps in order and then repeats the last one. Only sleeping advances the clock. */
function fakePorts(...steps: BalanceStep[]) {
  const ports = {
    calls: 0,
    time: 0,
    reports: [] as string[],
    step: async () => steps[Math.min(ports.calls++, steps.length - 1)]!,
    report: (text: string) => void ports.reports.push(text),
    sleep: async (ms: number) => void (ports.time += ms),
    now: () => ports.time,
  }
  return ports
}

test("a rebalance repeats the step until its last transfer has ended", async () => {
  const ports = fakePorts(step(256, 44, 256), step(44, 0, 44), step(0, 0, 3, "3 transfers have not finished"), step(0, 0, 0))
  assert.equal(await rebalance(ports, new AbortController().signal), 300)
  assert.deepEqual(ports.reports, ["Started 256 of 300 moves.", "Started 300 of 300 moves.",
    "Started 300 of 300 moves. Waiting because 3 transfers have not finished."])
})

test("a blocked rebalance fails with the reason after its time limit", async () => {
  const ports = fakePorts(step(0, 5, 0, "node 2 has missed heartbeats"))
  await assert.rejects(rebalance(ports, new AbortController().signal), /within 10 min.*node 2 has missed heartbeats/)
  assert.equal(ports.time, MAX_RUN_MS)
})

test("a cancelled rebalance starts no further step and reports no success", async () => {
  const cancel = new AbortController()
  const ports = fakePorts(step(256, 1000, 256))
  assert.equal(await rebalance({ ...ports, report: () => cancel.abort() }, cancel.signal), undefined)
  assert.equal(ports.calls, 1)
})

test("a load is compared with its share", () => {
  assert.deepEqual([deviationText(5, 4), deviationText(0, 4), deviationText(4, 4), deviationText(3, 0)],
    ["+25 %", "−100 %", "", ""])
})
