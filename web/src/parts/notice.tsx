import type { ComponentChildren } from "preact"
import { prose } from "./prose.tsx"

/** Something to know before anything else on the page. */
export function Notice({ tone, title, children }: {
  tone: "bad" | "wait" | "good"
  title?: string
  children?: ComponentChildren
}) {
  return <div class={`notice ${tone}`} role={tone === "bad" ? "alert" : "status"}>
    {title && <strong>{title}</strong>}
    {prose(children)}
  </div>
}

/** What stands where data will be, or why there is none. */
export function Empty({ error, children }: { error?: string | undefined, children?: ComponentChildren }) {
  return error === undefined ? <p class="empty">{children ?? "Loading …"}</p>
    : <Notice tone="bad">{error}</Notice>
}
