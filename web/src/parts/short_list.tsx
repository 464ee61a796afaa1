import { useState } from "preact/hooks"
import { count } from "../text/time.ts"

/** The first `limit` items, and a button that shows the others. */
export function useShortList<Item>(items: Item[], limit: number, noun: string) {
  const [isWhole, setWhole] = useState(false)
  const toggle = items.length > limit && <p class="more">
    <button aria-expanded={isWhole} onClick={() => setWhole(!isWhole)}>
      {isWhole ? `Show only ${count(limit, noun)}` : `Show all ${count(items.length, noun)}`}
    </button>
  </p>
  return { shown: isWhole ? items : items.slice(0, limit), toggle }
}
