import { useEffect, useMemo, useState } from "preact/hooks"
import { AskError } from "../net/ask.ts"
import type { LogRecord } from "../net/container_api.ts"
import { readJsonLines } from "../net/json_lines.ts"
import type { LogLine } from "./log_buffer.ts"
import { LogBuffer } from "./log_buffer.ts"

const RENDER_DELAY_MS = 200 // A busy log is rendered in batches.
const FIRST_RETRY_MS = 1000
const MAX_RETRY_MS = 10_000

export interface Connection {
  state: "connecting" | "live" | "reconnecting"
  error?: string // The node's reason for refusing the request.
}

function useIsTabVisible(): boolean {
  const [isVisible, setVisible] = useState(!document.hidden)
  useEffect(() => {
    const update = () => setVisible(!document.hidden)
    document.addEventListener("visibilitychange", update)
    return () => document.removeEventListener("visibilitychange", update)
  }, [])
  return isVisible
}

/** Fills the buffer until `signal` aborts, and reconnects whenever the response fails or ends. */
async function follow(path: string, buffer: LogBuffer, signal: AbortSignal, onChange: (connection: Connection) => void) {
  let retryMs = FIRST_RETRY_MS
  while (!signal.aborted) {
    const started = Date.now()
    let error: string | undefined
    try {
      await readJsonLines<LogRecord>(`${path}?${buffer.resume()}`, signal, records => {
        buffer.add(records)
        onChange({ state: "live" })
      })
    } catch (caught) {
      if (caught instanceof AskError) error = caught.message
    }
    if (signal.aborted) return
    onChange({ state: "reconnecting", error })
    if (Date.now() - started > MAX_RETRY_MS) retryMs = FIRST_RETRY_MS
    await new Promise(resolve => setTimeout(resolve, retryMs))
    retryMs = Math.min(2 * retryMs, MAX_RETRY_MS)
  }
}

/**
 * Follows the log at `path`. A paused log and a hidden tab hold no connection, because a browser opens at most six
 * to one node. The missed lines are requested on return.
 */
export function useLog(path: string, isPaused: boolean): Connection & { lines: LogLine[], dropped: number } {
  const buffer = useMemo(() => new LogBuffer(), [path])
  const [shown, setShown] = useState({ lines: [] as LogLine[], dropped: 0 })
  const [connection, setConnection] = useState<Connection>({ state: "connecting" })
  const isActive = useIsTabVisible() && !isPaused

  useEffect(() => {
    if (!isActive) return
    const stopped = new AbortController()
    let latest: Connection = { state: "connecting" }
    let timer: number | undefined
    const render = () => {
      timer = undefined
      setShown({ lines: [...buffer.lines], dropped: buffer.dropped })
      setConnection(latest)
    }
    render()
    void follow(path, buffer, stopped.signal, changed => {
      latest = changed
      if (!stopped.signal.aborted) timer ??= window.setTimeout(render, RENDER_DELAY_MS)
    })
    return () => {
      stopped.abort()
      clearTimeout(timer)
    }
  }, [path, buffer, isActive])
  return { ...connection, ...shown }
}
