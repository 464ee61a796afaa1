import assert from "node:assert/strict"
import { test } from "node:test"
import { sentence, splitCode } from "../src/text/code_spans.ts"
import { encodeBase64, textOfBase64 } from "../src/net/files.ts"
import { offsetOf, recordOf } from "../src/net/streams.ts"
import { differenceOf } from "../src/stacks/line_difference.ts"
import { locateMessages, parseVariables } from "../src/stacks/messages.ts"
import { parseMetrics, quantile, rate } from "../src/streams/metrics.ts"
import { isText, jsonRecords } from "../src/streams/records.ts"
import { lagsOf } from "../src/topics/lag.ts"
import { durationText, parseDuration, roughly, rounded } from "../src/text/duration.ts"
import { bytesText } from "../src/text/time.ts"

test("durations are read and written as the node does", () => {
  for (const [text, ms] of [["250ms", 250], ["30s", 30_000], ["1h30m", 5_400_000], ["1.5s", 1500], ["0", 0], ["0.1s", 100]] as const) {
    assert.equal(parseDuration(text), ms, text)
  }
  for (const text of ["", "5", "s", "5x", "-1s", "5s later"]) assert.equal(parseDuration(text), undefined, text)
  assert.equal(durationText(90_250), "1m30s250ms")
  assert.equal(durationText(0), "0s")
})

test("rough times have at most two units", () => {
  assert.deepEqual([900, 6300, 59_000, 61_000, 3_600_000, 90_000_000].map(roughly),
    ["0.9 s", "6.3 s", "59 s", "1 min 1 s", "1 h", "1 d 1 h"])
  assert.deepEqual(["3s969ms", "1m30s250ms", "unknown"].map(rounded), ["4 s", "1 min 30 s", "unknown"])
  assert.deepEqual([0, 1023, 1536, 1 << 30].map(bytesText), ["0 B", "1023 B", "1.5 KiB", "1.0 GiB"])
})

test("what the parser says is shown at its line", () => {
  const own = { severity: "error" as const, file: "", line: 3, column: 12, path: "services.web.imag", text: "no such key", formatted: "a" }
  const included = { ...own, file: "more.yaml", formatted: "b" }
  assert.deepEqual(locateMessages("error", ["a", "b", "the stack needs a 'name'"], [own, included]), [
    { line: 3, column: 12, severity: "error", text: "services.web.imag: no such key" },
    { line: 0, column: 0, severity: "error", text: "b" },
    { line: 0, column: 0, severity: "error", text: "the stack needs a 'name'" },
  ])
  assert.deepEqual(locateMessages("warning", ["c"]), [{ line: 0, column: 0, severity: "warning", text: "c" }])
})

test("an edit is shown with the lines around it", () => {
  const shown = (before: string, after: string) => differenceOf(before, after).map(line => `${line.kind} ${line.text}`)
  assert.deepEqual(shown("a\nb\nc\nd\ne\nf", "a\nb\nc\nD\ne\nnew\nf"),
    ["same b", "same c", "gone d", "new D", "same e", "new new", "same f"])
  assert.deepEqual(shown("a", "a"), [])
  assert.deepEqual(shown("", "x"), ["gone ", "new x"])
  assert.deepEqual(shown("x\nx", "x"), ["same x", "gone x"])
  const long = Array.from({ length: 3000 }, (_, index) => String(index))
  assert.equal(differenceOf(long.join("\n"), [...long].reverse().join("\n")).length, 6000)
})

test("a variable's value may have anything in it", () => {
  assert.deepEqual(parseVariables("# a note\n\nA=1\nB = x=y #z"), { A: "1", B: " x=y #z" })
  assert.deepEqual(parseVariables("unset A\nB="), { A: null, B: "" })
  assert.equal(parseVariables("A"), undefined)
})

test("rates and quantiles come from two looks at the metrics", () => {
  const before = parseMetrics('# HELP x\nx_total 10\nf_bucket{le="0.5"} 4\nf_bucket{le="+Inf"} 4\n')
  const after = parseMetrics('x_total 30\nf_bucket{le="0.5"} 13\nf_bucket{le="1.5"} 14\nf_bucket{le="+Inf"} 14\n')
  assert.equal(rate("x_total", before, after, 2000), 10)
  assert.equal(rate("x_total", after, before, 2000), 0)
  assert.equal(quantile("f", 0.5, before, after), 0.5)
  assert.equal(quantile("f", 0.99, before, after), 1.5)
  assert.equal(quantile("f", 0.99, after, after), undefined)
})

test("a group's lag is told for each topic, with the partition that is furthest behind", () => {
  const at = (topic: string, partition: number, lag: number) => ({ topic, partition, committed: 0, end: lag, lag })
  const group = { name: "g", state: "Stable", members: 2 }
  const rows = lagsOf({ ...group, positions: [at("a", 0, 3), at("b", 0, 0), at("a", 1, 9)] })
  assert.deepEqual(rows.map(({ topic, lag, worst }) => [topic, lag, worst?.partition]), [["a", 12, 1], ["b", 0, undefined]])
  assert.deepEqual(lagsOf({ ...group, positions: [] }).map(row => row.topic), [null])
})

test("a config is edited only if it comes back as it was", () => {
  for (const text of ["", "héllo\n", "\ufeffa"]) assert.equal(textOfBase64(encodeBase64(new TextEncoder().encode(text))), text)
  for (const bytes of [[0xff], [0], [13, 10]]) assert.equal(textOfBase64(encodeBase64(Uint8Array.from(bytes))), undefined)
  const large = new Uint8Array(200_000).fill(65)
  assert.equal(textOfBase64(encodeBase64(large))?.length, large.length)
})

test("offsets count records", () => {
  assert.equal(recordOf("0000000000000042_1000000000000000"), 42)
  assert.equal(offsetOf(42), "0000000000000042_1000000000000000")
  assert.deepEqual(jsonRecords('[{"a":1},[2]]', 7), [{ number: 7, text: '{"a":1}' }, { number: 8, text: "[2]" }])
  const odd = ['{"a":"],\\"}"}', "12345678901234567890", '"x,"', "[[],{}]"]
  assert.deepEqual(jsonRecords(`[${odd.join(",")}]`, 0).map(record => record.text), odd)
  assert.deepEqual([...jsonRecords("", 0), ...jsonRecords("[]", 0)], [])
  assert.deepEqual(["text/plain", "application/json; a=b", "application/vnd.x+json", "image/png"].map(isText), [true, true, true, false])
})

test("only pairs of backticks on one line are code", () => {
  assert.deepEqual(splitCode("run `a <b>` or `c`"), ["run ", "a <b>", " or ", "c", ""])
  assert.deepEqual(splitCode("a ` b\nc ` d ``"), ["a ` b\nc ", " d ", "`"])
})

test("a message starts with a capital unless its first word is a name", () => {
  assert.equal(sentence("node c is unreachable"), "Node c is unreachable")
  for (const text of ["shop.db.1 was killed", "fence_timeout is short", "`clouduler stack ps` names it"]) assert.equal(sentence(text), text)
})
