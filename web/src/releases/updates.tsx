import type { WholeStack } from "../net/container.ts"
import type { Tone } from "../parts/badge.tsx"
import { Badge } from "../parts/badge.tsx"
import { Table } from "../parts/table.tsx"
import { agoText } from "../text/time.ts"

const TONES: Record<string, Tone> = { completed: "good", paused: "bad", rollback_paused: "bad", rolled_back: "plain" }

/** The most recent update, restart or rollback of each service that has had one. */
export function Updates({ stack }: { stack: WholeStack }) {
  if (stack.updates.length === 0) return null
  const outdated = (service: string) => stack.instances.filter(one => one.service === service && one.outdated).length
  return <>
    <h2>Updates</h2>
    <Table caption="Updates" rows={stack.updates} keyOf={update => update.service} empty=""
      columns={[
        { title: "service", kind: "name", show: update => update.service },
        { title: "status", show: ({ phase }) => <Badge tone={TONES[phase] ?? "wait"}>{phase.replaceAll("_", " ")}</Badge> },
        { title: "instances to replace", kind: "number", show: update => outdated(update.service) || "" },
        { title: "changed", kind: "number", show: update => update.changed_at && agoText(update.changed_at) },
        { title: "reason", kind: "prose", show: update => update.why },
      ]} />
  </>
}
