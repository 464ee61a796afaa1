import type { ComponentChildren } from "preact"
import type { Status } from "../net/container_api.ts"
import type { Tone } from "../parts/badge.tsx"
import { prose } from "../parts/prose.tsx"
import { byAttention, SEVERITY_TONES, stateOf, VERDICT_TONES, withoutNotices } from "../status/condition.ts"
import { sentence } from "../text/code_spans.ts"
import { count } from "../text/time.ts"
import { NODE_TONES } from "./placement.tsx"

function Tile({ title, tone, value, children }: { title: string, tone: Tone, value: string, children: ComponentChildren }) {
  return <div class={`tile ${tone}`}>
    <dt>{title}</dt>
    <dd><strong>{value}</strong><span class="hint">{children}</span></dd>
  </div>
}

/** For example `2 failed, 1 stopped`. */
function tally(words: string[]): string {
  return [...new Set(words)].map(word => `${words.filter(one => one === word).length} ${word}`).join(", ")
}

function UpTile({ title, tone, states }: { title: string, tone: Tone, states: string[] }) {
  const others = states.filter(state => state !== "up")
  if (states.length === 0) return <Tile title={title} tone="plain" value="None">Nothing is deployed</Tile>
  if (states.every(state => state === "unknown")) return <Tile title={title} tone={tone} value="Unknown">{tally(others)}</Tile>
  return <Tile title={title} tone={tone} value={`${states.length - others.length} of ${states.length} up`}>{tally(others)}</Tile>
}

const HEADLINES: Record<Status["state"], string> = { ok: "Healthy", unknown: "Unknown", warning: "Warning", critical: "Critical" }

export function Summary({ status, isLost }: { status: Status, isLost: boolean }) {
  const stacks = byAttention(status.stacks)
  const worstNode = (["bad", "wait"] as const).find(tone => status.nodes.some(node => NODE_TONES[node.state] === tone))
  const urgent = withoutNotices(status.problems).length
  const { survives, text } = status.resilience
  return <dl class="tiles">
    {isLost ? <Tile title="Condition" tone="bad" value="Unknown">This node is not responding</Tile>
      : <Tile title="Condition" tone={SEVERITY_TONES[status.state]} value={HEADLINES[status.state]}>
        {urgent === 0 ? "No problems" : count(urgent, "problem")}
      </Tile>}
    <UpTile title="Applications" states={stacks.map(stateOf)} tone={stacks[0] ? VERDICT_TONES[stateOf(stacks[0])] : "plain"} />
    <UpTile title="Nodes" states={status.nodes.map(node => node.state)} tone={worstNode ?? "good"} />
    <Tile title="Survives another failure" tone={survives === null ? "plain" : survives ? "good" : "wait"}
      value={survives === null ? "Unknown" : survives ? "Yes" : "No"}>{prose(sentence(text))}</Tile>
  </dl>
}
