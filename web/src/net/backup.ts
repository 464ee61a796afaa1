// The git backup of a container cluster: docs/reference/container-api.md.

export interface Backup {
  state: "off" | "saved" | "waiting" | "failing"
  url: string | null
  branch: string | null
  credentials: "none" | "ssh-key" | "password"
  host_key: string | null
  after: string | null
  commit: string | null
  saved_at: string | null
  tried_at: string | null
  problem: string | null
  changed_at: string | null
  incomplete: string[]
  recovery_key: { public_key: string, made_at: string } | null
}

export type RemoteKind = "path" | "ssh" | "https"

/** What a remote at this URL asks for; the node checks the rest. */
export function kindOfRemote(url: string): RemoteKind {
  if (url.startsWith("https://")) return "https"
  return url === "" || url.startsWith("/") ? "path" : "ssh"
}
