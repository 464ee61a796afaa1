import { change } from "../net/ask.ts"
import type { RemovedNode } from "../net/container_api.ts"

// A removed node's page is gone, so what the cluster says to the removal is shown on the list of nodes.
let untold: string[] = []

export async function removeNode(path: string) {
  untold = (await change<RemovedNode>("DELETE", path)).warnings
}

/** Those of the last removal, once. */
export const takeRemovalWarnings = () => untold.splice(0)
