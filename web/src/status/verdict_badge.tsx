import type { Verdict } from "../net/container_api.ts"
import { Badge } from "../parts/badge.tsx"
import { stateOf, VERDICT_TONES } from "./condition.ts"

export function VerdictBadge({ of }: { of: { verdict?: Verdict } }) {
  return <Badge tone={VERDICT_TONES[stateOf(of)]}>{stateOf(of)}</Badge>
}
