import { change } from "../net/ask.ts"

// A removed node's page is gone, so what the cluster says to the removal is shown on the list of nodes.
let untold: string[] = []

export async function removeNode(path: string) {
  untold = (await change<{ warnings: string[] }>("DELETE", path)).warnings
}

/** Those of the last removal, once. */
export const takeRemovalWarnings = () => untold.splice(0)
