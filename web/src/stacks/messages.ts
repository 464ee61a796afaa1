import type { Diagnostic } from "../net/container_api.ts"

/** What the parser says of a compose file, with its place in it. */
export interface ComposeMessage {
  line: number // 0: it is about the whole file.
  column: number
  severity: "error" | "warning"
  text: string
}

/** Gives each line of a response its position in the edited file, if a diagnostic has one. */
export function locateMessages(severity: ComposeMessage["severity"], lines: string[], diagnostics: Diagnostic[] = []): ComposeMessage[] {
  return lines.map(text => {
    const found = diagnostics.find(one => one.formatted === text && one.file === "")
    if (!found) return { line: 0, column: 0, severity, text }
    return { line: found.line, column: found.column, severity, text: found.path ? `${found.path}: ${found.text}` : found.text }
  })
}

/** Parses lines of `NAME=VALUE` or `unset NAME` (null), skipping blank lines and comments. Undefined: a line is malformed. */
export function parseVariables(text: string): Record<string, string | null> | undefined {
  const variables: Record<string, string | null> = {}
  for (const line of text.split("\n")) {
    if (/^\s*(#|$)/.test(line)) continue
    const unset = /^\s*unset\s+([^\s=]+)\s*$/.exec(line)?.[1]
    if (unset !== undefined) {
      variables[unset] = null
      continue
    }
    const equals = line.indexOf("=")
    if (equals < 1) return undefined
    variables[line.slice(0, equals).trim()] = line.slice(equals + 1)
  }
  return variables
}
