import type { StackVersion } from "../net/container_api.ts"

/** The operation that created a version, such as `rollback to version 12`. */
export function causeText({ cause, service, restores }: Pick<StackVersion, "cause" | "service" | "restores">): string {
  return cause.replaceAll("_", " ") + (service ? ` of ${service}` : "") + (restores ? ` to version ${restores}` : "")
}

/** One sentence for each service that a rollback adds, removes or gives another image. */
export function imageChanges(current: StackVersion["images"], restored: StackVersion["images"]): string[] {
  const [before, after] = [new Map(Object.entries(current)), new Map(Object.entries(restored))]
  return [...new Set([...before.keys(), ...after.keys()])].sort().flatMap(service => {
    const [from, to] = [before.get(service), after.get(service)]
    if (to === undefined) return [`Service ${service} is removed.`]
    if (from === undefined) return [`Service ${service} is added with the image ${to}.`]
    return from === to ? [] : [`Service ${service} changes from ${from} to ${to}.`]
  })
}
