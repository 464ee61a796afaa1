import type { Instance, Verdict } from "../net/container_api.ts"
import { Badge } from "../parts/badge.tsx"
import { stateOf, VERDICT_TONES } from "../status/condition.ts"

const CAUSES: Record<NonNullable<Verdict["cause"]>, string> = {
  exited: "exited", unhealthy: "unhealthy", crash_loop: "crash loop", cannot_start: "cannot start", unplaced: "unplaced",
}

export function instanceStateText(instance: Instance): string {
  if (instance.verdict?.cause) return CAUSES[instance.verdict.cause]
  return instance.verdict?.state === "unknown" ? "unknown" : instance.state
}

export function instanceReason({ verdict, why }: Instance): string | null {
  return verdict?.cause ? verdict.why : why
}

export function InstanceState({ instance }: { instance: Instance }) {
  return <Badge tone={VERDICT_TONES[stateOf(instance)]}>{instanceStateText(instance)}</Badge>
}
