import { differenceOf } from "./line_difference.ts"

const SIGNS = { same: " ", gone: "-", new: "+" }

/** What a deployment would change in the compose file that runs. */
export function Difference({ before, after }: { before: string, after: string }) {
  const lines = differenceOf(before, after)
  if (before === "" || lines.length === 0) return null
  return <>
    <h3>Changes to deploy</h3>
    <pre class="difference" aria-label="Changes to deploy" tabIndex={0}>
      {lines.map((line, index) => <div key={index} class={line.kind}>{SIGNS[line.kind]} {line.text}</div>)}
    </pre>
  </>
}
