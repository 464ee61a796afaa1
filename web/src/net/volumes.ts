// The volumes in the container API: docs/reference/container-api.md.

/** One copy of a volume. A volume that the cluster has not recorded lacks `type` and the fields after it. */
export interface Volume {
  name: string
  node: string // Empty on a replicated drive.
  stack: string
  kind: string
  in_use: boolean
  used_by: string[]
  type?: string
  phase?: "expected" | "present" | "missing" | "staged" | "retiring" | "retired" | "deleting"
  writers?: string[]
  location?: string
  drive?: string | null
  path?: string
  target?: string | null
  job?: { id: number, kind: string, to: string | null } | null
}

export interface VolumeJob {
  id: number
  kind: string
  state: "running" | "switching" | "done" | "failed"
  volumes: { name: string, location: string }[]
  error: string | null
  warnings: string[]
  changed_at: string | null
  instances?: string[]
  step?: string
  bytes?: number
  problem?: string | null
}

/** What a deploy or a start does with one volume. */
export interface VolumeOutcome {
  name: string
  action: string
  text: string
}

export function locationOf(volume: Volume): string {
  return volume.location ?? `node ${volume.node}`
}

export function volumePath(volume: Volume): string {
  return `/v1/volumes/${encodeURIComponent(volume.name)}`
}

export interface VolumeBackup {
  state: "off" | "unset" | "paused" | "pending" | "ok" | "incomplete" | "failed" | "overdue"
  method: string
  last_at: string | null
  error: string | null
}

export interface VolumeBackups {
  repository: string | null
  volumes: { name: string, node: string, backup: VolumeBackup }[]
  warnings: string[]
}

export interface VolumeQuota {
  name: string
  quota_bytes: number
  used_bytes: number | null
}
