import type { LogRecord } from "../net/container_api.ts"
import { visibleLine } from "../text/visible.ts"

// These limits bound the tab's memory and keep the layout fast, however much the containers write.
export const MAX_LINES = 2000
export const MAX_LINE_LENGTH = 4000
export const MAX_CHARACTERS = 1_000_000

const FIRST_TAIL = 200
const OVERLAP_MS = 10_000 // Covers the clock differences between nodes and the lines that were in transit.

/** A log record whose text is safe to show. */
export interface LogLine extends LogRecord {
  key: number
}

function shortened(text: string): string {
  if (text.length <= MAX_LINE_LENGTH) return text
  // Joining copies the characters. A slice would keep the whole original string in memory.
  return `${[...text.slice(0, MAX_LINE_LENGTH)].join("")} … (${text.length - MAX_LINE_LENGTH} more characters)`
}

const millisecondsOf = (record: LogRecord) => Date.parse(record.time ?? "")
const identityOf = (record: LogRecord) => [record.time, record.instance, record.stream, record.text].join("\n")

/** The newest lines of a log, collected over any number of connections. */
export class LogBuffer {
  lines: LogLine[] = []
  dropped = 0
  private characters = 0
  private nextKey = 0
  // The state at the start of the connection, which identifies the lines that the node sends again.
  private newestOfInstance = new Map<string | null, number>()
  private repeats = new Map<string, number>()

  /** Prepares for a new connection, and returns a query that continues after the lines received so far. */
  resume(): URLSearchParams {
    this.newestOfInstance.clear()
    this.repeats.clear()
    for (const line of this.lines) {
      this.repeats.set(identityOf(line), (this.repeats.get(identityOf(line)) ?? 0) + 1)
      const time = millisecondsOf(line)
      if (line.stream === "notice" || Number.isNaN(time)) continue
      this.newestOfInstance.set(line.instance, Math.max(time, this.newestOfInstance.get(line.instance) ?? 0))
    }
    if (this.newestOfInstance.size === 0) return new URLSearchParams({ follow: "1", tail: String(FIRST_TAIL) })
    const since = new Date(Math.max(...this.newestOfInstance.values()) - OVERLAP_MS).toISOString()
    return new URLSearchParams({ follow: "1", tail: String(MAX_LINES), since })
  }

  add(records: LogRecord[]) {
    for (const record of records) {
      const line = { ...record, text: shortened(visibleLine(record.text)), key: this.nextKey++ }
      if (this.consumeRepeat(line)) continue
      this.lines.push(line)
      this.characters += line.text.length
    }
    while (this.lines.length > MAX_LINES || this.characters > MAX_CHARACTERS) {
      this.characters -= this.lines.shift()!.text.length
      this.dropped++
    }
  }

  /** Returns whether an earlier connection already delivered the line. */
  private consumeRepeat(line: LogLine): boolean {
    const isOld = millisecondsOf(line) < (this.newestOfInstance.get(line.instance) ?? 0)
    if (isOld && line.stream !== "notice") return true
    const remaining = this.repeats.get(identityOf(line)) ?? 0
    if (remaining > 0) this.repeats.set(identityOf(line), remaining - 1)
    return remaining > 0
  }
}
