import type { Failover } from "../net/container_api.ts"
import { Badge } from "../parts/badge.tsx"
import { roughly } from "../text/duration.ts"
import { clockText } from "../text/time.ts"
import { stepsOf } from "./incident.ts"

function Incident({ failover }: { failover: Failover }) {
  const steps = stepsOf(failover)
  const began = steps[0]?.at ?? 0
  return <li class="incident">
    <h3>Node {failover.node} {failover.back_at === null && <Badge tone="bad">still unreachable</Badge>}</h3>
    <ol class="steps">
      {steps.map(step => <li class={step.tone}>
        <time dateTime={new Date(step.at).toISOString()}>
          {step.at === began ? clockText(step.at) : `+${roughly(step.at - began)}`}
        </time>
        {step.tells}
      </li>)}
    </ol>
  </li>
}

/** The newest first. */
export function Incidents({ failovers }: { failovers: Failover[] }) {
  if (failovers.length === 0) return <p class="empty">No node has failed yet.</p>
  return <ul class="incidents">
    {failovers.toReversed().map(failover => <Incident key={failover.node + failover.unreachable_at} failover={failover} />)}
  </ul>
}
