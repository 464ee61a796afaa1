import type { ComponentChildren } from "preact"
import { splitCode } from "../text/code_spans.ts"
import { visibleText } from "../text/visible.ts"

/** Shows a message of the node with its `quoted commands` as code. Returns content other than a string unchanged. */
export function prose(content: ComponentChildren): ComponentChildren {
  if (typeof content !== "string") return content
  return splitCode(visibleText(content)).map((part, at) => at % 2 === 0 ? part : <code class="quoted">{part}</code>)
}
