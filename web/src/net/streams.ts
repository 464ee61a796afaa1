// What a stream node answers: docs/reference/http.md.
import { failureOf, fetchFrom } from "./ask.ts"
import type { Question } from "./ask.ts"

/** A piece of a stream, and where the next one begins. */
export interface Piece {
  text: string
  next: string
  isAtTail: boolean
  isClosed: boolean
}

export function pathOf(name: string): string {
  return `/v1/stream/${name.split("/").map(encodeURIComponent).join("/")}`
}

/** Offsets count records; their second half says nothing. */
export function recordOf(offset: string): number {
  return Number(offset.split("_")[0])
}

export function offsetOf(record: number): string {
  return `${String(Math.max(0, record)).padStart(16, "0")}_1000000000000000`
}

async function take(path: string, question?: Question): Promise<Response> {
  const answer = await fetchFrom(path, question)
  if (!answer.ok) throw await failureOf(answer)
  return answer
}

const MOST_BYTES = 256 * 1024
const FOLLOW_PATIENCE_MS = 90_000 // Longer than the node makes a reader wait.

/** What is at `offset`; `follow`: or what comes next, if that takes a while. */
export async function read(name: string, offset: string, follow: boolean, signal: AbortSignal): Promise<Piece> {
  const query = new URLSearchParams(follow ? { offset, live: "long-poll" } : { offset, max_bytes: String(MOST_BYTES) })
  const answer = await take(`${pathOf(name)}?${query}`, { signal, patienceMs: FOLLOW_PATIENCE_MS })
  return {
    text: answer.status === 204 ? "" : await answer.text(),
    next: answer.headers.get("Stream-Next-Offset") ?? offset,
    isAtTail: answer.headers.get("Stream-Up-To-Date") === "true",
    isClosed: answer.headers.get("Stream-Closed") === "true",
  }
}

export async function create(name: string, type: string): Promise<void> {
  await take(pathOf(name), { method: "PUT", headers: { "Content-Type": type } })
}

export async function append(name: string, type: string, text: string): Promise<void> {
  await take(pathOf(name), { method: "POST", headers: { "Content-Type": type }, body: text })
}

export async function close(name: string, type: string): Promise<void> {
  await take(pathOf(name), { method: "POST", headers: { "Content-Type": type, "Stream-Closed": "true" } })
}

/** Drops the records before that one. */
export async function trim(name: string, record: number): Promise<void> {
  await take(`${pathOf(name)}?trim_before=${offsetOf(record)}`, { method: "POST" })
}
