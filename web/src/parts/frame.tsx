import type { ComponentChildren } from "preact"
import { useEffect, useRef } from "preact/hooks"
import { useContact } from "../net/live.ts"
import { linkTo, useRoute } from "../net/route.ts"
import { clockText } from "../text/time.ts"
import { Badge } from "./badge.tsx"
import { Notice } from "./notice.tsx"
import { TokenForm } from "./token_form.tsx"

export interface Place {
  path: string
  title: string
}

/** What is around every page: which node it shows, whether that still answers, and the way to the others. */
export function Frame({ node, state, places, at, children }: {
  node: ComponentChildren, state: ComponentChildren, places: Place[], at: string, children: ComponentChildren
}) {
  const { lostSince } = useContact()
  const main = useRef<HTMLElement>(null)
  const route = useRoute().join("/")
  const shown = useRef(route)
  const title = places.find(place => place.path === at)?.title ?? ""
  useEffect(() => {
    document.title = `${title} · Clouduler`
  }, [title])
  useEffect(() => { // Whoever cannot see that the page is another one now is taken there.
    if (route === shown.current) return
    shown.current = route
    scrollTo(0, 0)
    main.current?.focus({ preventScroll: true })
  }, [route])
  return <>
    <a class="skip" href="#main" onClick={event => {
      event.preventDefault()
      main.current?.focus()
    }}>Skip to content</a>
    <header class="top">
      <strong class="mark">Clouduler</strong>
      <span class="node">{node} {lostSince === undefined ? state : <Badge tone="bad">not responding</Badge>}</span>
      <nav aria-label="Pages">
        {places.map(({ path, title }) =>
          <a href={linkTo(path)} aria-current={path === at ? "page" : undefined}>{title}</a>)}
      </nav>
    </header>
    <main id="main" ref={main} tabIndex={-1}>
      {lostSince !== undefined && <Notice tone="bad" title={`${location.host} is not responding.`}>
        {" "}The data below is from {clockText(lostSince)}. Retrying automatically.
      </Notice>}
      <TokenForm />
      {children}
    </main>
  </>
}
