import type { ComponentChildren } from "preact"
import { useEffect, useRef } from "preact/hooks"
import type { Live } from "../net/live.ts"
import { useContact } from "../net/live.ts"
import { linkTo, useRoute } from "../net/route.ts"
import type { Condition } from "../status/condition.ts"
import { conditionText, SEVERITY_TONES } from "../status/condition.ts"
import { clockText } from "../text/time.ts"
import { Badge } from "./badge.tsx"
import { Notice } from "./notice.tsx"
import { TokenForm } from "./token_form.tsx"

export interface Place {
  path: string
  title: string
}

function ConditionBadge({ status, isLost, lacksQuorum, isPartial }: {
  status: Live<Condition>, isLost: boolean, lacksQuorum: boolean, isPartial: boolean
}) {
  if (isLost) return <Badge tone="bad">not responding</Badge>
  if (lacksQuorum) return <Badge tone="bad">no quorum</Badge>
  if (!status.data) return <Badge tone={status.error ? "wait" : "plain"}>condition unknown</Badge>
  if (isPartial && status.data.state === "ok") return <Badge tone="plain">no problems seen by this node</Badge>
  return <Badge tone={SEVERITY_TONES[status.data.state]}>{conditionText(status.data)}</Badge>
}

/** What is around every page: which node it shows, whether that still answers, and the way to the others. */
export function Frame({ node, ready, status, lacksQuorum = false, isPartial = false, places, at, children }: {
  node: ComponentChildren
  ready: { ready: boolean, reason?: string }
  status: Live<Condition>
  lacksQuorum?: boolean
  isPartial?: boolean // Other nodes can have problems that the status lacks.
  places: Place[]
  at: string
  children: ComponentChildren
}) {
  const contact = useContact()
  const lostSince = status.staleSince ?? contact.lostSince // Other routes can respond while the status hangs.
  const isLost = lostSince !== undefined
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
      <a class="condition" href={linkTo("overview")}>
        <span class="unseen">Cluster: </span><ConditionBadge status={status} isLost={isLost} lacksQuorum={lacksQuorum} isPartial={isPartial} />
      </a>
      <span class="node">{node}</span>
      <nav aria-label="Pages">
        {places.map(({ path, title }) =>
          <a href={linkTo(path)} aria-current={path === at ? "page" : undefined}>{title}</a>)}
      </nav>
    </header>
    <main id="main" ref={main} tabIndex={-1} class={isLost || lacksQuorum ? "stale" : undefined}>
      {isLost && <Notice tone="bad" title={`${location.host} is not responding.`}>
        {" "}The information below is stale: it is from {clockText(lostSince)}. Retrying automatically.
      </Notice>}
      {!isLost && lacksQuorum && <Notice tone="bad" title="This node has no quorum.">
        {" "}The information below is stale. Other nodes may have newer information.
      </Notice>}
      {!isLost && !lacksQuorum && !ready.ready && <Notice tone="wait" title="This node is not ready: ">{ready.reason}</Notice>}
      <TokenForm />
      {children}
    </main>
  </>
}
