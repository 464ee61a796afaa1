import type { Instance } from "../net/container_api.ts"
import { linkTo } from "../net/route.ts"
import { Table } from "../parts/table.tsx"
import { ageText } from "../text/time.ts"
import { instanceReason, InstanceState } from "./instance_state.tsx"

export function InstanceTable({ instances, empty }: { instances: Instance[], empty: string }) {
  return <Table caption="Instances" rows={instances} keyOf={one => one.id} reasonOf={instanceReason} empty={empty}
    columns={[
      { title: "instance", kind: "name", show: one => <a href={linkTo("instances", one.id)}>{one.id}</a> },
      { title: "state", show: one => <InstanceState instance={one} /> },
      { title: "node", show: one => one.node && <a href={linkTo("nodes", one.node)}>{one.node}</a> },
      { title: "image", kind: "wide", show: one => one.image && <code>{one.image}</code> },
      { title: "age", kind: "number", show: one => one.placed_at && ageText(one.placed_at) },
      { title: "restarts", kind: "number", show: one => one.total_restarts || "" },
    ]} />
}
