import type { ComponentChildren } from "preact"
import { roughly } from "../text/duration.ts"
import { count } from "../text/time.ts"
import type { Draft } from "./rules.ts"
import { timesOf } from "./rules.ts"
import type { Timing } from "./timing.ts"
import { timingOf } from "./timing.ts"

const MOST_ROWS = 9

function Span({ timing, from, to, kind, children }: {
  timing: Timing, from: number, to: number, kind: string, children?: ComponentChildren
}) {
  const percent = (ms: number) => `${100 * ms / timing.endAt}%`
  return <span class={`span ${kind}`} style={{ left: percent(from), width: percent(to - from) }}>{children}</span>
}

function Lane({ name, tells, children }: { name: string, tells: string, children: ComponentChildren }) {
  return <li>
    <span class="lane-name">{name}</span>
    <span class="lane" aria-hidden="true">{children}</span>
    <span class="lane-tells">{tells}</span>
  </li>
}

/** What happens after a node was cut off, to scale: when its containers are gone, and when others take over. */
export function TimingChart({ draft, graces }: { draft: Draft, graces: { service: string, stop_grace: string }[] }) {
  const times = timesOf(draft)
  if (!times || times.node_timeout === 0) return <p class="empty">Enter four valid durations to see the failover timeline.</p>
  const timing = timingOf(times, graces)
  const { fenceAt, placedAt, writesAt, endAt } = timing
  const rows = timing.rows.slice(0, MOST_ROWS)
  return <div class="timing">
    <p class="hint">Timeline for a node that loses contact at time 0. Its containers should stop before the vertical line
      (<code>node_timeout</code>), when the cluster starts them on other nodes.</p>
    <ul style={{ "--node-timeout": placedAt / endAt }}>
      <li aria-hidden="true">
        <span class="lane-name" />
        <span class="lane axis">
          {fenceAt < placedAt && <span class="before" style={{ left: `${100 * fenceAt / endAt}%` }}>self-fence at {roughly(fenceAt)}</span>}
          <span class="behind" style={{ left: `${100 * placedAt / endAt}%` }}>{roughly(placedAt)}</span>
        </span>
      </li>
      {rows.map(row =>
        <Lane name={row.who} tells={`stopped by ${roughly(row.goneAt)}${row.isLate ? " (too late)" : ""}`}>
          <Span timing={timing} from={0} to={fenceAt} kind="runs">running</Span>
          <Span timing={timing} from={fenceAt} to={row.goneAt} kind={row.isLate ? "late" : "stops"}>stopping</Span>
        </Lane>)}
      <Lane name="Replacements" tells={`start on other nodes at ${roughly(placedAt)}`}>
        <Span timing={timing} from={placedAt} to={endAt} kind="places">start</Span>
      </Lane>
      <Lane name="Replacements that write to a replicated drive"
        tells={draft.handover === "safe" ? `start at ${roughly(writesAt)}, or later with a longer stop_grace_period`
          : "start without waiting, so two copies may write at once"}>
        <Span timing={timing} from={draft.handover === "safe" ? writesAt : placedAt} to={endAt}
          kind={draft.handover === "safe" ? "places" : "late"}>start</Span>
      </Lane>
    </ul>
    {timing.rows.length > rows.length &&
      <p class="hint">Not shown: {count(timing.rows.length - rows.length, "service")} with a shorter grace period.</p>}
  </div>
}
