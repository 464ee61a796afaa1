import type { StackList } from "../net/container_api.ts"
import { useLive } from "../net/live.ts"
import { linkTo } from "../net/route.ts"
import { Empty } from "../parts/notice.tsx"
import { Table } from "../parts/table.tsx"
import { VerdictBadge } from "../status/verdict_badge.tsx"
import { agoText } from "../text/time.ts"

export function StacksPage() {
  const { data, error } = useLive<StackList>("/v1/stacks")
  return <>
    <header class="bar">
      <h1>Stacks</h1>
      <a class="button" href={linkTo("new-stack")}>Deploy a stack</a>
    </header>
    {data ? <Table caption="Stacks" rows={data.stacks} keyOf={stack => stack.name} empty="No stacks are deployed yet."
      reasonOf={stack => stack.verdict?.why} columns={[
        { title: "stack", kind: "name", show: stack => <a href={linkTo("stacks", stack.name)}>{stack.name}</a> },
        { title: "state", show: stack => <VerdictBadge of={stack} /> },
        { title: "instances up", kind: "number", show: stack => stack.stopped ? "" : `${stack.up} of ${stack.instance_count}` },
        { title: "services", kind: "number", show: stack => stack.service_count },
        { title: "deployed", kind: "number", show: stack => agoText(stack.deployed_at) },
      ]} /> : <Empty error={error} />}
  </>
}
