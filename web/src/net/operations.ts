// Paths of stacks and services: docs/reference/container-api.md.

export function stackPath(stack: string): string {
  return `/v1/stacks/${encodeURIComponent(stack)}`
}

export function servicePath(stack: string, service: string): string {
  return `/v1/services/${encodeURIComponent(`${stack}.${service}`)}`
}
