import type { ComponentChildren } from "preact"
import { instanceStateText } from "../instances/instance_state.tsx"
import type { Instance, NodeOverview } from "../net/container_api.ts"
import { linkTo } from "../net/route.ts"
import type { Tone } from "../parts/badge.tsx"
import { Badge } from "../parts/badge.tsx"
import { byAttention, needsAttention, stateOf, VERDICT_TONES } from "../status/condition.ts"
import { count } from "../text/time.ts"

export const NODE_TONES: Record<NodeOverview["state"], Tone> = {
  up: "good", paused: "plain", drained: "plain", impaired: "wait", unreachable: "bad", unknown: "wait",
}

// A node with more instances names only a few that need attention, and draws the others as squares.
const MAX_NAMED = 12
const MAX_NAMED_IF_CROWDED = 4
const MAX_SQUARES = 200

function Instances({ instances }: { instances: Instance[] }) {
  const sorted = byAttention(instances)
  const named = sorted.length <= MAX_NAMED ? sorted : sorted.filter(needsAttention).slice(0, MAX_NAMED_IF_CROWDED)
  const others = sorted.slice(named.length)
  return <>
    {named.length > 0 && <ul class="chips">{named.map(one => <li key={one.id}>
      <a class={`chip ${VERDICT_TONES[stateOf(one)]}`} href={linkTo("instances", one.id)}>
        {one.id}{stateOf(one) !== "up" && <small> {instanceStateText(one)}</small>}
      </a>
    </li>)}</ul>}
    {others.length > 0 && <div class="squares" role="img"
      aria-label={`${count(others.length, "further instance")}, of which ${others.filter(one => stateOf(one) === "up").length} are up`}>
      {others.slice(0, MAX_SQUARES).map(one =>
        <i key={one.id} class={VERDICT_TONES[stateOf(one)]} title={`${one.id}: ${instanceStateText(one)}`} />)}
      {others.length > MAX_SQUARES && <span class="hint">+{others.length - MAX_SQUARES}</span>}
    </div>}
  </>
}

function Box({ kind, title, role, instances }: { kind: string, title: ComponentChildren, role?: string, instances: Instance[] }) {
  return <li class={`card machine ${kind}`}>
    <header>{title}</header>
    <p class="hint">{role && `${role} · `}{count(instances.length, "instance")}</p>
    <Instances instances={instances} />
  </li>
}

/** A box for each node with its instances, and one for the instances that wait for a node. */
export function Placement({ nodes, instances }: { nodes: NodeOverview[], instances: Instance[] }) {
  const wanted = instances.filter(one => one.desired === "running" || needsAttention(one))
  const on = (node: string | null) => wanted.filter(one => one.node === node)
  return <ul class="cards machines">
    {nodes.map(({ name, state, role, leader }) =>
      <Box key={name} kind={NODE_TONES[state]} role={leader ? "leader" : role} instances={on(name)}
        title={<><a href={linkTo("nodes", name)}>{name}</a> <Badge tone={NODE_TONES[state]}>{state}</Badge></>} />)}
    {on(null).length > 0 && <Box kind="unplaced" title={<a href={linkTo("instances")}>Waiting for a node</a>} instances={on(null)} />}
  </ul>
}
