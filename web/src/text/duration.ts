// Durations as the node reads and writes them (base/core/encoding/duration.h): `250ms`, `30s`, `1h30m`.

const UNITS: Record<string, number> =
  { ms: 1, us: 1e-3, ns: 1e-6, w: 604_800_000, d: 86_400_000, h: 3_600_000, m: 60_000, s: 1_000 }

/** In milliseconds; none: it is no duration. */
export function parseDuration(text: string): number | undefined {
  const trimmed = text.trim()
  if (trimmed === "0") return 0
  const part = /(\d+(?:\.\d*)?)(ms|us|ns|w|d|h|m|s)/y
  let sum = 0
  while (part.lastIndex < trimmed.length) {
    const found = part.exec(trimmed)
    if (!found) return undefined
    sum += Number(found[1]) * UNITS[found[2]!]!
  }
  return trimmed === "" ? undefined : Math.ceil(sum - 1e-6)
}

/** The shortest text that says the same: 90000 is `1m30s`. */
export function durationText(ms: number): string {
  let left = Math.max(0, Math.round(ms))
  let text = ""
  for (const unit of ["h", "m", "s", "ms"]) {
    const size = UNITS[unit]!
    if (left >= size) text += `${Math.floor(left / size)}${unit}`
    left %= size
  }
  return text || "0s"
}

/** For people who look at a clock that runs: tenths of a second while they matter, and at most two units. */
export function roughly(ms: number): string {
  if (ms < 9950) return `${Number((Math.max(0, ms) / 1000).toFixed(1))} s`
  const seconds = Math.round(Math.max(0, ms) / 1000)
  if (seconds < 60) return `${seconds} s`
  const parts: [number, string][] = [[86_400, "d"], [3_600, "h"], [60, "min"], [1, "s"]]
  const first = parts.findIndex(([size]) => seconds >= size)
  const [size, name] = parts[first]!
  const [next, nextName] = parts[first + 1]!
  const rest = Math.floor((seconds % size) / next)
  return `${Math.floor(seconds / size)} ${name}` + (rest > 0 ? ` ${rest} ${nextName}` : "")
}

/** Rounds a duration from the API for display: `3s969ms` becomes `4 s`. Returns any other text unchanged. */
export function rounded(text: string): string {
  const ms = parseDuration(text)
  return ms === undefined ? text : roughly(ms)
}
