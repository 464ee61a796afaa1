import { useState } from "preact/hooks"
import type { InstanceList, Problem, Status } from "../net/container_api.ts"
import type { Live } from "../net/live.ts"
import { useLive } from "../net/live.ts"
import { linkTo } from "../net/route.ts"
import { Empty } from "../parts/notice.tsx"
import { matches, Search } from "../parts/search.tsx"
import { Problems, SetupNotices } from "../status/problems.tsx"
import { Applications } from "./applications.tsx"
import { Placement } from "./placement.tsx"
import { Summary } from "./summary.tsx"

const INSTANCES_EVERY_MS = 2000

/** A node and a stack can have the same name, so the kind of the problem tells them apart. */
function subjectLink(status: Status, { kind, subject }: Problem) {
  if (/^(node|disk)-/.test(kind)) {
    return status.nodes.some(node => node.name === subject) ? { href: linkTo("nodes", subject), title: `node ${subject}` } : undefined
  }
  if (kind.startsWith("volume-")) return { href: linkTo("volumes"), title: "volumes" }
  if (!/^(service-|update-|stack-|out-of-memory)/.test(kind)) return undefined
  const [stack = ""] = subject.split(".")
  return { href: linkTo("stacks", stack), title: `stack ${stack}` }
}

function Overview({ status, isLost }: { status: Status, isLost: boolean }) {
  const [search, setSearch] = useState("")
  const { data, error } = useLive<InstanceList>("/v1/instances", INSTANCES_EVERY_MS)
  const stacks = status.stacks.filter(stack => matches(search, stack.name, stack.verdict.state))
  const names = new Set(stacks.map(stack => stack.name))
  const problems = { problems: status.problems, linkOf: (problem: Problem) => subjectLink(status, problem) }
  return <>
    <Summary status={status} isLost={isLost} />
    <Problems {...problems} />
    <section aria-labelledby="applications">
      <header class="bar">
        <h2 id="applications">Applications</h2>
        {status.stacks.length > 0 && <Search label="Search by name or state" value={search} onInput={setSearch} />}
      </header>
      {stacks.length > 0 ? <Applications stacks={stacks} /> : search ? <Empty>No matching applications.</Empty>
        : <Empty>No stacks are deployed yet. <a href={linkTo("new-stack")}>Deploy your first stack</a></Empty>}
    </section>
    <section aria-labelledby="placement">
      <h2 id="placement">Instances by node{search && <span class="hint"> (matching applications only)</span>}</h2>
      {data ? <Placement nodes={status.nodes} instances={data.instances.filter(one => !search || names.has(one.stack))} />
        : <Empty error={error} />}
    </section>
    <SetupNotices {...problems} />
  </>
}

export function OverviewPage({ status }: { status: Live<Status> }) {
  return <>
    <h1>Overview</h1>
    {status.data ? <Overview status={status.data} isLost={status.staleSince !== undefined} /> : <Empty error={status.error} />}
  </>
}
