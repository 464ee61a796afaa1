import type { Event, Instance } from "../net/container_api.ts"

/** An instance that was taken from a silent node and has not been there since. */
export interface Away {
  instance: Instance
  from: string
}

/** What does not move back by itself (claim C04), from the events, oldest first. */
export function awayFrom(events: Event[], instances: Instance[]): Away[] {
  const places = new Map<string, string>()
  const homes = new Map<string, string>()
  for (const { what, fields: { instance, node } } of events) {
    if (what === "instance-placed" && instance && node) {
      places.set(instance, node)
      if (homes.get(instance) === node) homes.delete(instance)
    } else if (what === "node-unreachable") {
      for (const [id, place] of places) {
        if (place === node && !homes.has(id)) homes.set(id, place)
      }
    } else if (what === "instance-moved" && instance) {
      homes.delete(instance) // Whoever moved it has decided where it belongs.
    }
  }
  return instances.flatMap(instance => {
    const from = homes.get(instance.id)
    return from === undefined || instance.node === null || instance.node === from ? [] : [{ instance, from }]
  })
}
