import type { Error as ErrorResponse } from "./container_api.ts"
import { noteTokenWanted, tokenHeader } from "./token.ts"

// One question to the node that served this page. Nothing else is ever asked.

/** What the node says is wrong, or that it says nothing. */
export class AskError extends Error {
  readonly status: number // 0: it did not answer.
  readonly body: object // The JSON of the response, or empty.

  constructor(status: number, message: string, body: object = {}) {
    super(message)
    this.status = status
    this.body = body
  }
}

export function isConflict(error: unknown): boolean {
  return error instanceof AskError && error.status === 409
}

const READ_PATIENCE_MS = 10_000
const CHANGE_PATIENCE_MS = 60_000

export interface Question {
  method?: "GET" | "HEAD" | "PUT" | "POST" | "DELETE"
  body?: BodyInit
  headers?: Record<string, string>
  patienceMs?: number
  signal?: AbortSignal
}

/** Any answer, also one that says no. */
export async function fetchFrom(path: string, question: Question = {}): Promise<Response> {
  const method = question.method ?? "GET"
  const isRead = method === "GET" || method === "HEAD"
  const patience = AbortSignal.timeout(question.patienceMs ?? (isRead ? READ_PATIENCE_MS : CHANGE_PATIENCE_MS))
  const headers: Record<string, string> = { ...tokenHeader(), ...question.headers }
  // Shows the node that no page from elsewhere asks: a form cannot send it.
  if (!isRead) headers["X-Clouduler"] = "page"
  try {
    const answer = await fetch(path, {
      method,
      headers,
      ...(question.body === undefined ? {} : { body: question.body }),
      cache: "no-store",
      credentials: "omit",
      redirect: "error",
      signal: question.signal ? AbortSignal.any([patience, question.signal]) : patience,
    })
    if (answer.status === 401) noteTokenWanted()
    // To its end: what broke off after this would be nobody's to catch, and who asks again and again would stop.
    const body = await answer.arrayBuffer()
    const { status, statusText, headers: said } = answer
    return new Response(body.byteLength > 0 ? body : null, { status, statusText, headers: said })
  } catch (error) {
    if (question.signal?.aborted) throw error
    throw new AskError(0, isRead ? "The node is not responding." :
      "The node did not respond. The change may have been applied, so check before you retry.")
  }
}

export async function failureOf(answer: Response): Promise<AskError> {
  const text = await answer.text()
  try {
    const body = JSON.parse(text) as Partial<ErrorResponse>
    return new AskError(answer.status, body.message ?? text, body)
  } catch {
    return new AskError(answer.status, text.trim() || `The request failed with HTTP status ${answer.status}.`)
  }
}

export async function ask<T>(path: string, question: Question = {}): Promise<T> {
  const answer = await fetchFrom(path, question)
  if (!answer.ok) throw await failureOf(answer)
  return await answer.json() as T
}

/** A change, with what it says as JSON. */
export function change<T>(method: "PUT" | "POST" | "DELETE", path: string, body: unknown = {}): Promise<T> {
  return ask<T>(path, { method, body: JSON.stringify(body), headers: { "Content-Type": "application/json" } })
}
