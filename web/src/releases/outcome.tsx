import type { VolumeOutcome } from "../net/container_api.ts"
import { Notice } from "../parts/notice.tsx"
import { Warnings } from "../parts/warnings.tsx"
import { VolumeOutcomes } from "../volumes/volume_choices.tsx"

/** A change that the cluster has accepted. Its instances may still be starting. */
export interface Outcome {
  text: string
  warnings: string[] | undefined
  volumes?: VolumeOutcome[] | undefined
}

export function OutcomeNotice({ outcome }: { outcome: Outcome | undefined }) {
  if (!outcome) return null
  return <>
    <Notice tone="good">{outcome.text}</Notice>
    <VolumeOutcomes outcomes={outcome.volumes} />
    <Warnings warnings={outcome.warnings} />
  </>
}
