import assert from "node:assert/strict"
import { test } from "node:test"
import { LogBuffer, MAX_CHARACTERS, MAX_LINE_LENGTH, MAX_LINES } from "../src/logs/log_buffer.ts"
import type { LogRecord } from "../src/net/container_api.ts"
import { LineSplitter } from "../src/net/json_lines.ts"
import { causeText, imageChanges } from "../src/releases/versions.ts"
import { ageText } from "../src/text/time.ts"
import { visibleLine, visibleText } from "../src/text/visible.ts"

function record(second: number, text: string, instance = "s.web.1"): LogRecord {
  return { time: `2026-01-01T00:00:${second}.123456789Z`, instance, node: "a", stream: "stdout", text }
}

const texts = (buffer: LogBuffer) => buffer.lines.map(line => line.text)

test("ANSI sequences are removed and ordinary text is kept", () => {
  assert.equal(visibleText("\x1b[1;31mred\x1b(B\x1b[m \x1b[2J\x1b[?25l\x1b]0;title\x07ok"), "red ok")
  assert.equal(visibleText("\x1b]8;;http://x.test\x1b\\link\x1b]8;;\x1b\\"), "link")
  assert.equal(visibleText("a\tb\r\n<b>é שלום 👩‍💻"), "a\tb\n<b>é שלום 👩‍💻")
})

test("an unterminated sequence hides no text", () => {
  assert.equal(visibleText("\x1b]0;rest\nnext\x07"), "\\x1b]0;rest\nnext\\x07")
  assert.equal(visibleText("\x1b\x1b[0m[31m"), "\\x1b[31m")
})

test("every control and bidirectional character becomes visible", () => {
  const range = (first: number, last: number) => Array.from({ length: last - first + 1 }, (_, at) => first + at)
  const codes = [...range(0, 8), ...range(10, 31), ...range(0x7f, 0x9f), 0x61c, 0x200b, 0x200e, 0x200f,
    ...range(0x2028, 0x202e), ...range(0x2066, 0x2069), 0xfeff]
  for (const code of codes) {
    assert.match(visibleLine(`a${String.fromCharCode(code)}b`), /^a\\(x[0-9a-f]{2}|u[0-9a-f]{4})b$/, String(code))
  }
  assert.equal(visibleLine("from a terminal\r"), "from a terminal")
})

test("lines are joined across chunks, keep-alives are skipped, and an endless line is an error", () => {
  const splitter = new LineSplitter()
  assert.deepEqual(["on", "e\n\ntw", "o\n", "\n"].map(chunk => splitter.push(chunk)), [[], ["one"], ["two"], []])
  assert.throws(() => splitter.push("x".repeat(2 << 20)), /too long/)
})

test("the log buffer keeps the newest lines within its limits", () => {
  const buffer = new LogBuffer()
  buffer.add(Array.from({ length: MAX_LINES + 5 }, (_, at) => record(10, String(at))))
  assert.deepEqual([buffer.lines.length, buffer.dropped, texts(buffer)[0]], [MAX_LINES, 5, "5"])
  buffer.add(Array.from({ length: 300 }, () => record(11, "x".repeat(MAX_LINE_LENGTH + 7))))
  assert.match(texts(buffer).at(-1)!, /x … \(7 more characters\)$/)
  assert.ok(texts(buffer).join("").length <= MAX_CHARACTERS)
})

test("a new connection adds exactly the lines that were missed", () => {
  const buffer = new LogBuffer()
  assert.equal(buffer.resume().get("since"), null)
  buffer.add([record(28, "same"), record(28, "same"), record(30, "other", "s.web.2")])
  assert.equal(buffer.resume().get("since"), "2026-01-01T00:00:20.123Z")
  buffer.add([record(25, "before the first tail"), record(28, "same"), record(28, "same"), record(28, "same"),
    record(29, "late"), record(30, "other", "s.web.2"), record(22, "new instance", "s.web.3")])
  assert.deepEqual(texts(buffer), ["same", "same", "other", "same", "late", "new instance"])
})

test("a notice is shown once, and does not move the point at which a new connection continues", () => {
  const buffer = new LogBuffer()
  const notice: LogRecord = { ...record(50, "exited"), stream: "notice" }
  buffer.add([record(20, "line"), notice])
  assert.equal(buffer.resume().get("since"), "2026-01-01T00:00:10.123Z")
  buffer.add([record(21, "missed"), notice])
  assert.deepEqual(texts(buffer), ["line", "exited", "missed"])
})

test("a version names its cause, and a rollback names the services that it changes", () => {
  assert.equal(causeText({ cause: "deploy", service: null, restores: null }), "deploy")
  assert.equal(causeText({ cause: "automatic_rollback", service: "web", restores: 7 }), "automatic rollback of web to version 7")
  assert.deepEqual(imageChanges({ constructor: "c", db: "pg", web: "w:2" }, { db: "pg", old: "o", web: "w:1" }),
    ["Service constructor is removed.", "Service old is added with the image o.", "Service web changes from w:2 to w:1."])
})

test("an age has whole seconds and is never negative", () => {
  assert.deepEqual([-5000, 3700, 185_000].map(ms => ageText("1970-01-01T00:00:00Z", ms)), ["0 s", "3 s", "3 min 5 s"])
})
