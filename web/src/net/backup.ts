// The git backup of a container cluster: docs/reference/container-api.md.

export type RemoteKind = "path" | "ssh" | "https"

/** What a remote at this URL asks for; the node checks the rest. */
export function kindOfRemote(url: string): RemoteKind {
  if (url.startsWith("https://")) return "https"
  return url === "" || url.startsWith("/") ? "path" : "ssh"
}
