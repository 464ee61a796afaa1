import { useEffect, useState } from "preact/hooks"

// The token by which the node knows who looks (docs/how-to/web-ui.md). It stays in this tab, and goes with it.

const KEY = "clouduler.token"
let isWanted = false
const watchers = new Set<() => void>()

export function tokenHeader(): Record<string, string> {
  const token = sessionStorage.getItem(KEY)
  return token === null ? {} : { Authorization: `Bearer ${token}` }
}

/** The node wants one, or another one. */
export function noteTokenWanted() {
  isWanted = true
  for (const watcher of watchers) watcher()
}

export function useTokenWanted(): boolean {
  const [seen, setSeen] = useState(isWanted)
  useEffect(() => {
    const look = () => setSeen(isWanted)
    watchers.add(look)
    return () => void watchers.delete(look)
  }, [])
  return seen
}

/** From now on the node is shown this one; everything is asked anew. */
export function showToken(token: string) {
  sessionStorage.setItem(KEY, token.trim())
  location.reload()
}
