// The configs and secrets that a container cluster keeps: docs/reference/container-api.md.
import { change } from "./ask.ts"
import type { FileContent, FileResult } from "./container_api.ts"

export type FileKind = "config" | "secret"

export function pathOfFile(kind: FileKind, name: string): string {
  return `/v1/${kind}s/${encodeURIComponent(name)}`
}

const PIECE = 0x8000 // As many arguments as any engine takes.

export function encodeBase64(bytes: Uint8Array): string {
  let text = ""
  for (let at = 0; at < bytes.length; at += PIECE) text += String.fromCharCode(...bytes.subarray(at, at + PIECE))
  return btoa(text)
}

/** None: it is no text, and would not come back from an editor as it was. */
export function textOfBase64(base64: string): string | undefined {
  const bytes = Uint8Array.from(atob(base64), char => char.charCodeAt(0))
  try {
    const text = new TextDecoder("utf-8", { fatal: true, ignoreBOM: true }).decode(bytes)
    return /[\0\r]/.test(text) ? undefined : text
  } catch {
    return undefined
  }
}

/** Makes a new one, or replaces the one that is there; what uses that starts anew. Returns its version. */
export async function keep(kind: FileKind, name: string, bytes: Uint8Array, isNew: boolean): Promise<number> {
  const kept = await change<Required<FileResult>>(isNew ? "POST" : "PUT", pathOfFile(kind, name),
    { base64: encodeBase64(bytes) } satisfies FileContent)
  return kept.version
}
