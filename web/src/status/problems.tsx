import type { Problem } from "../net/container_api.ts"
import { Badge } from "../parts/badge.tsx"
import { prose } from "../parts/prose.tsx"
import { useShortList } from "../parts/short_list.tsx"
import { sentence } from "../text/code_spans.ts"
import { clockText, count } from "../text/time.ts"
import { SEVERITY_TONES, withoutNotices } from "./condition.ts"

const SHOWN_PROBLEMS = 5

interface Props {
  problems: Problem[]
  /** The page of a problem's subject, if it has one. */
  linkOf?: (problem: Problem) => { href: string, title: string } | undefined
}

function ProblemList({ problems, linkOf, noun }: Props & { noun: string }) {
  const { shown, toggle } = useShortList(problems, SHOWN_PROBLEMS, noun)
  return <>
    <ul class="problems">{shown.map(problem => {
      const link = linkOf?.(problem)
      return <li key={problem.id}>
        <Badge tone={SEVERITY_TONES[problem.severity]}>{problem.severity}</Badge>
        <div>
          <p>{prose(sentence(problem.text))}</p>
          {problem.remedy && <p class="hint">{prose(sentence(problem.remedy))}</p>}
        </div>
        <p class="hint origin">
          {link && <a href={link.href}>{link.title}</a>}
          {problem.since && <time dateTime={problem.since}>since {clockText(problem.since)}</time>}
        </p>
      </li>
    })}</ul>
    {toggle}
  </>
}

/** The problems that need action, in the node's order. Shows nothing if there are none. */
export function Problems({ problems, linkOf }: Props) {
  const urgent = withoutNotices(problems)
  if (urgent.length === 0) return null
  return <section aria-labelledby="problems">
    <h2 id="problems">Problems</h2>
    <ProblemList problems={urgent} linkOf={linkOf} noun="problem" />
  </section>
}

/** Notices are risks of the chosen setup. They last, so they are folded away. */
export function SetupNotices({ problems, linkOf }: Props) {
  const notices = problems.filter(problem => problem.severity === "notice")
  if (notices.length === 0) return null
  return <details class="setup-notices">
    <summary>{count(notices.length, "notice")} about this cluster's setup</summary>
    <ProblemList problems={notices} linkOf={linkOf} noun="notice" />
  </details>
}
