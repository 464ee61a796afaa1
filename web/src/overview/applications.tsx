import type { StackOverview } from "../net/container_api.ts"
import { linkTo } from "../net/route.ts"
import { prose } from "../parts/prose.tsx"
import { useShortList } from "../parts/short_list.tsx"
import { byAttention, needsAttention, VERDICT_TONES } from "../status/condition.ts"
import { VerdictBadge } from "../status/verdict_badge.tsx"
import { count } from "../text/time.ts"

const SHOWN_STACKS = 12

function detailOf(stack: StackOverview): string {
  if (needsAttention(stack) && stack.verdict.why) return stack.verdict.why
  return stack.verdict.state === "stopped" ? "" : `${stack.up} of ${count(stack.instance_count, "instance")} up`
}

export function Applications({ stacks }: { stacks: StackOverview[] }) {
  const { shown, toggle } = useShortList(byAttention(stacks), SHOWN_STACKS, "application")
  return <>
    <ul class="cards">{shown.map(stack =>
      <li key={stack.name} class={`card ${VERDICT_TONES[stack.verdict.state]}`}>
        <header><a href={linkTo("stacks", stack.name)}>{stack.name}</a> <VerdictBadge of={stack} /></header>
        <p class="hint excerpt">{prose(detailOf(stack))}</p>
      </li>)}
    </ul>
    {toggle}
  </>
}
