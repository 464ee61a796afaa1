import { useState } from "preact/hooks"
import type { StreamPage, TopicPage } from "../net/stream_api.ts"

const PAGE = 200

export interface PagedList {
  prefix: string
  find: (prefix: string) => void
  query: URLSearchParams
  began: string[] // Where each page so far began.
  go: (began: string[]) => void
}

/** A list by its beginning, of which the node gives a page at a time. */
export function usePages(): PagedList {
  const [prefix, setPrefix] = useState("")
  const [began, setBegan] = useState<string[]>([])
  const find = (text: string) => {
    setPrefix(text)
    setBegan([])
  }
  const query = new URLSearchParams({ limit: String(PAGE), prefix, start_after: began.at(-1) ?? "" })
  return { prefix, find, query, began, go: setBegan }
}

/** The way from page to page, if there are several. */
export function Pages({ list, page }: { list: PagedList, page: StreamPage | TopicPage | undefined }) {
  const next = page?.next_start_after
  if (list.began.length === 0 && next === undefined) return null
  return <nav class="actions" aria-label="Pagination">
    <button disabled={list.began.length === 0} onClick={() => list.go(list.began.slice(0, -1))}>Previous</button>
    <button disabled={next === undefined} onClick={() => list.go([...list.began, next!])}>Next {PAGE}</button>
  </nav>
}
