import type { Node } from "../net/container_api.ts"

export function drivesText(drives: Node["drives"]): string {
  return Object.entries(drives).map(([name, drive]) => name + (drive.replicated ? " (replicated)" : "")).join(", ")
}
