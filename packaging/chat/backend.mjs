// The backend of the chat example (docs/how-to/streams-chat.md). It needs Node.js 18 or later, and no packages.
//
//   GET  /api/session     returns the user's rooms, and a JWT that can read exactly those rooms
//   POST /api/rooms/ROOM  appends {"page": UUID, "number": N, "text": TEXT} to a room
import { createPrivateKey, sign } from "node:crypto"
import { readFileSync } from "node:fs"
import { createServer } from "node:http"

const PORT = 3000
const NODES = (process.env.CLOUDULER_ENDPOINT ?? "http://127.0.0.1:4437").split(",")
const JWT_SECONDS = Number(process.env.CHAT_JWT_SECONDS ?? 300)
const KEY = createPrivateKey(readFileSync(new URL("private-key.pem", import.meta.url)))
const ROOMS = Array.from({ length: 20 }, (_, index) => `room-${index + 1}`)
const MAX_BODY_BYTES = 16384
const NODE_TIMEOUT_MS = 10000

/** Replace this function with your application's login. In the example, every visitor is a guest in all rooms. */
function userOf(/* request */) {
  return { name: "guest", rooms: ROOMS }
}

function signJwt(subject, grants, seconds) {
  const encode = (value) => Buffer.from(JSON.stringify(value)).toString("base64url")
  const exp = Math.floor(Date.now() / 1000) + seconds
  const claims = { iss: "https://chat.example", aud: "clouduler", sub: subject, exp, grants }
  const content = `${encode({ alg: "ES256", typ: "JWT" })}.${encode(claims)}`
  const signature = sign("sha256", Buffer.from(content), { key: KEY, dsaEncoding: "ieee-p1363" })
  return `${content}.${signature.toString("base64url")}`
}

/** Sends a request to a random node, so that a retry can reach another one. Throws if no response arrives. */
async function callNode(method, room, headers = {}, body = undefined) {
  const node = NODES[Math.floor(Math.random() * NODES.length)]
  const jwt = signJwt("backend", [`manage=chat/${room}`], 60)
  const response = await fetch(`${node}/v1/stream/chat/${room}`, {
    method,
    headers: { Authorization: `Bearer ${jwt}`, "Content-Type": "application/json", ...headers },
    body,
    signal: AbortSignal.timeout(NODE_TIMEOUT_MS),
  })
  return { ok: response.ok, status: response.status, text: await response.text() }
}

/** Returns the message in a request's body, or null if the body is invalid or too large. */
async function readMessage(request) {
  // Requiring this type keeps forms on other sites from posting with the user's cookies.
  if (request.headers["content-type"] !== "application/json") return null
  if (!(Number(request.headers["content-length"]) <= MAX_BODY_BYTES)) return null
  const chunks = []
  for await (const chunk of request) chunks.push(chunk)
  try {
    const { page, number, text } = JSON.parse(Buffer.concat(chunks))
    const valid = typeof page === "string" && /^[0-9a-f-]{36}$/.test(page) && Number.isSafeInteger(number) && number >= 0
    return valid && typeof text === "string" ? { page, number, text } : null
  } catch {
    return null
  }
}

/** Returns the status and the JSON body of the response. */
async function handle(request) {
  const user = userOf(request)
  if (request.method === "GET" && request.url === "/api/session") {
    const grants = user.rooms.map((room) => `read=chat/${room}`)
    return [200, { rooms: user.rooms, jwt: signJwt(user.name, grants, JWT_SECONDS), seconds: JWT_SECONDS }]
  }
  const room = user.rooms.find((name) => request.url === `/api/rooms/${name}`)
  if (request.method !== "POST" || !room) return [404, { error: "no such room" }]
  const message = await readMessage(request)
  if (!message) return [400, { error: "the message is invalid or too long" }]
  // Each message starts a new epoch, so a message that was refused leaves no gap in the sequence.
  const producer = {
    "Producer-Id": `${encodeURIComponent(user.name)}/${message.page}`,
    "Producer-Epoch": String(message.number),
    "Producer-Seq": "0",
  }
  const result = await callNode("POST", room, producer, JSON.stringify({ user: user.name, text: message.text }))
  if (result.ok) return [200, {}]
  console.error(`cannot append to ${room}: status ${result.status}: ${result.text.trim()}`)
  return [result.status >= 500 || result.status === 429 ? 503 : 422, { error: "the message was not stored" }]
}

/** Creates a room unless it exists. Retries for about a minute, because a node may be down. */
async function createRoom(room) {
  for (let attempt = 1; ; attempt++) {
    const result = await callNode("PUT", room).catch((error) => ({ status: 503, text: String(error.cause ?? error) }))
    if (result.ok) return
    if (result.status !== 503 || attempt === 240) throw new Error(`cannot create ${room}: ${result.text}`)
    await new Promise((resolve) => setTimeout(resolve, 250))
  }
}

await Promise.all(ROOMS.map(createRoom))
createServer(async (request, response) => {
  const [status, body] = await handle(request).catch((error) => {
    console.error(`${request.method} ${request.url} failed: ${error.cause ?? error}`)
    return [503, { error: "the chat is unavailable" }]
  })
  response.writeHead(status, { "Content-Type": "application/json", "Cache-Control": "no-store" })
  response.end(JSON.stringify(body))
}).listen(PORT, "127.0.0.1", () => console.log(`listening on 127.0.0.1:${PORT}`))
