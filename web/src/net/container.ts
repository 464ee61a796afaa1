// What a container node's API answers: docs/reference/container-api.md.

import type { Update } from "./operations.ts"

export interface Ready {
  ready: boolean
  quorum: boolean
  fenced: boolean
  leader: string | null
  role: string | null
  node: string
  reason?: string
}

export interface NodeRow {
  name: string
  role: "voter" | "learner"
  reachable: boolean
  availability: "active" | "paused" | "drained"
  fenced: boolean
  leader: boolean
  last_probe: string | null
  problem: string | null
  address: string
  labels: Record<string, string>
  drives: Record<string, { replicated: boolean }>
  instance_count: number
}

export interface Instance {
  id: string
  stack: string
  service: string
  slot: number
  node: string | null
  epoch: number
  desired: "running" | "completed"
  state: string
  container: string | null
  why: string | null
  restarts: number
  /** Unlike `restarts`, it is not reset after a stable period. Earlier releases do not report it. */
  total_restarts?: number
  oom_killed?: boolean
  exit_code: number | null
  seen_at: string | null
  image: string | null
  placed_at: string | null
  /** Whether an update has yet to replace the container. */
  outdated: boolean
  /** Those that must run on the same node, itself included. */
  moves_with?: string[]
}

/** A run that was taken away and is not known to have stopped. */
export interface Leaving {
  id: string
  node: string
  epoch: number
  writes: boolean
  safe_in: string | null
  why: string | null
}

export interface Instances {
  instances: Instance[]
  leaving: Leaving[]
}

export interface StackRow {
  name: string
  version: number
  deployed_at: string
  service_count: number
  instance_count: number
  up: number
  stopped?: boolean // Earlier releases cannot stop a stack.
}

export interface Port {
  address: string
  published: number
  container: number
  protocol: string
}

export interface Stack extends StackRow, Instances {
  services: { name: string, image: string, replicas: number | "global", ports: Port[], stopped?: boolean }[]
  updates: Update[]
  compose: string
  variables: string[]
}

export interface DriveOnNode {
  node: string
  state: "mounted" | "full" | "hung" | "unmounted" | "fencing" | "fenced" | "unknown"
  free_bytes: number | null
  total_bytes: number | null
  client: string
  problem: string
}

export interface Drive {
  name: string
  replicated: boolean
  default: boolean
  fence: "cephfs" | "command" | "none"
  nodes: DriveOnNode[]
}

export interface Settings {
  node_timeout: string
  fence_timeout: string
  probe_interval: string
  stop_grace: string
  compose_stop_grace?: string // The default of stacks with the compose defaults. Earlier releases do not send it.
  drive_timeout?: string // Earlier releases do not have this setting.
  handover: "safe" | "prompt"
  version: number
  warnings: string[]
  unfenced_drives: string[]
  /** Services with a stop_grace_period of their own. */
  graces: { service: string, stop_grace: string }[]
}

export interface Event {
  index: number
  at: string
  what: string
  text: string
  fields: { instance?: string, node?: string }
}

export interface Failover {
  node: string
  unreachable_at: string
  silent_before: string
  instances: number
  placed: number
  last_placed_at: string | null
  back_at: string | null
}

/** What would come of a node's death. */
export interface Rehearsal {
  node: string
  quorum: boolean
  noticed_in: string
  instances: { id: string, to: string | null, in: string | null, why: string | null }[]
}

export interface NodeDetails extends NodeRow {
  epoch: number
  hostname: string
  build: string
  cpus: number
  memory_bytes: number
  docker: boolean
  guard: boolean
  keeps_newest_settings: boolean
  instances: Instance[]
  // Known of the node that answers alone.
  quorum_age?: string | null
  guard_stops_in?: string | null
}
