import { useCallback, useEffect, useRef, useState } from "preact/hooks"
import { AskError, ask } from "./ask.ts"

/** When the node last answered anything, and since when it does not. */
export interface Contact {
  answeredAt: number
  lostSince: number | undefined
}

let contact: Contact = { answeredAt: Date.now(), lostSince: undefined }
const watchers = new Set<() => void>()

function note(answered: boolean) {
  const now = Date.now()
  contact = answered ? { answeredAt: now, lostSince: undefined }
    : { ...contact, lostSince: contact.lostSince ?? contact.answeredAt }
  for (const watcher of watchers) watcher()
}

export function useContact(): Contact {
  const [seen, setSeen] = useState(contact)
  useEffect(() => {
    const look = () => setSeen(contact)
    watchers.add(look)
    return () => void watchers.delete(look)
  }, [])
  return seen
}

export interface Live<T> {
  data: T | undefined // What was answered last, also while the node is lost.
  error: string | undefined // Why there is none, if the node answered and refused.
  errorStatus: number | undefined // The HTTP status of that refusal.
  staleSince: number | undefined // If the last request got no response: the time of the response before it.
  refresh: () => void
}

const isVisible = () => document.visibilityState === "visible"

/** Asks again and again while somebody looks; rarely if answers take their time. What another path said stays until
 * there is an answer to this one. */
export function useLive<T>(path: string, everyMs = 1000, timeoutMs?: number): Live<T> {
  const [state, setState] = useState<{ data?: T, error?: string, errorStatus?: number, staleSince?: number }>({})
  const wake = useRef<() => void>(() => {})

  useEffect(() => {
    const ended = new AbortController()
    const run = async () => {
      let respondedAt = Date.now()
      while (!ended.signal.aborted) {
        const began = Date.now()
        let isLost = false
        try {
          const data = await ask<T>(path, { signal: ended.signal, patienceMs: timeoutMs })
          note(true)
          setState({ data })
        } catch (error) {
          if (ended.signal.aborted) return
          isLost = error instanceof AskError && error.status === 0
          note(!isLost)
          const errorStatus = error instanceof AskError ? error.status : undefined
          if (isLost) setState(old => ({ ...old, staleSince: respondedAt }))
          else setState({ error: (error as Error).message, errorStatus })
        }
        if (!isLost) respondedAt = Date.now()
        const pause = isLost ? everyMs : Math.max(everyMs, 5 * (Date.now() - began))
        await new Promise<void>(resolve => {
          const timer = setTimeout(() => isVisible() && resolve(), pause)
          wake.current = () => {
            clearTimeout(timer)
            resolve()
          }
        })
      }
    }
    const look = () => isVisible() && wake.current()
    document.addEventListener("visibilitychange", look)
    void run()
    return () => {
      document.removeEventListener("visibilitychange", look)
      ended.abort()
      wake.current()
    }
  }, [path, everyMs, timeoutMs])

  const refresh = useCallback(() => wake.current(), [])
  return { data: state.data, error: state.error, errorStatus: state.errorStatus, staleSince: state.staleSince, refresh }
}
