import type { StackRow } from "../net/container.ts"
import { useLive } from "../net/live.ts"
import { linkTo } from "../net/route.ts"
import { Badge } from "../parts/badge.tsx"
import { Empty } from "../parts/notice.tsx"
import { Table } from "../parts/table.tsx"
import { agoText } from "../text/time.ts"

export function StacksPage() {
  const { data, error } = useLive<{ stacks: StackRow[] }>("/v1/stacks")
  return <>
    <header class="bar">
      <h1>Stacks</h1>
      <a class="button" href={linkTo("new-stack")}>Deploy a stack</a>
    </header>
    {data ? <Table caption="Stacks" rows={data.stacks} keyOf={stack => stack.name} empty="No stacks are deployed yet."
      columns={[
        { title: "stack", kind: "name", show: stack => <a href={linkTo("stacks", stack.name)}>{stack.name}</a> },
        { title: "instances up", show: stack => stack.stopped ? <Badge tone="plain">stopped</Badge>
          : <Badge tone={stack.up < stack.instance_count ? "wait" : "good"}>{stack.up} of {stack.instance_count}</Badge> },
        { title: "services", kind: "number", show: stack => stack.service_count },
        { title: "deployed", kind: "number", show: stack => agoText(stack.deployed_at) },
      ]} /> : <Empty error={error} />}
  </>
}
