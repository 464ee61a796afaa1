/** What the parser says of a compose file, with its place in it. */
export interface ComposeMessage {
  line: number // 0: it is about the whole file.
  column: number
  severity: "error" | "warning"
  text: string
}

const FORM = /^(?:(\d+):(\d+): )?(error|warning): (.*)$/

/** The node's text, one message a line: `4:5: error: services.web.image: ...`. What has another form is an error as it is. */
export function parseMessages(text: string): ComposeMessage[] {
  return text.split("\n").filter(line => line !== "").map(line => {
    const [, row, column, severity, rest] = FORM.exec(line) ?? []
    return { line: Number(row ?? 0), column: Number(column ?? 0),
      severity: severity === "warning" ? "warning" : "error", text: rest ?? line }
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
