import type { Event, Instance } from "../net/container.ts"

/** An instance that was taken from a silent node and has not been there since. */
export interface Away {
  instance: Instance
  from: string
}

// Event texts are stored, so each pattern also matches the wording of earlier releases.
const PLACED = /^(\S+) (?:was placed|runs) on node (\S+)$/
const SILENT = /^node (\S+) has not (?:responded|answered)/
const MOVED = /^an operator (?:requested a move of|moves) (\S+) to node/

/** What does not move back by itself (claim C04), from the events, oldest first. */
export function awayFrom(events: Event[], instances: Instance[]): Away[] {
  const places = new Map<string, string>()
  const homes = new Map<string, string>()
  for (const { text } of events) {
    const placed = PLACED.exec(text)
    const silent = SILENT.exec(text)
    const moved = MOVED.exec(text)
    if (placed) {
      const [, id, node] = placed
      places.set(id!, node!)
      if (homes.get(id!) === node) homes.delete(id!)
    } else if (silent) {
      for (const [id, node] of places) {
        if (node === silent[1] && !homes.has(id)) homes.set(id, node)
      }
    } else if (moved) {
      homes.delete(moved[1]!) // Whoever moved it has decided where it belongs.
    }
  }
  return instances.flatMap(instance => {
    const from = homes.get(instance.id)
    return from === undefined || instance.node === null || instance.node === from ? [] : [{ instance, from }]
  })
}
