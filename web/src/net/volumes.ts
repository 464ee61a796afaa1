// The volumes in the container API: docs/reference/container-api.md.
import type { Volume } from "./container_api.ts"

export function locationOf(volume: Volume): string {
  return volume.location ?? `node ${volume.node}`
}

export function volumePath(volume: Volume): string {
  return `/v1/volumes/${encodeURIComponent(volume.name)}`
}
