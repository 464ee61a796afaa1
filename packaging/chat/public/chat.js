// The page of the chat example (docs/how-to/streams-chat.md).
const HISTORY = 50
const TIMEOUT_MS = 15000
const PAGE = crypto.randomUUID()

/** Waits for a random time, so that the pages of all users do not retry at once. */
const pause = () => new Promise((resolve) => setTimeout(resolve, 250 + Math.random() * 750))

/** Like fetch, but retries until the server returns a status below 500. */
async function fetchWithRetries(url, options = {}) {
  for (;;) {
    const response = await fetch(url, { ...options, signal: AbortSignal.timeout(TIMEOUT_MS) }).catch(() => null)
    if (response && response.status < 500) return response
    await pause()
  }
}

async function fetchSession() {
  for (;;) {
    const response = await fetchWithRetries("/api/session")
    const body = response.ok && (await response.json().catch(() => null))
    if (body) return body
    await pause()
  }
}

let session = null
let renewAt = 0

/** Returns a session whose JWT has at least half of its lifetime left. All rooms share one request. */
function currentSession() {
  if (Date.now() >= renewAt) {
    renewAt = Infinity
    session = fetchSession().then((fresh) => {
      renewAt = Date.now() + (fresh.seconds * 1000) / 2
      return fresh
    })
  }
  return session
}

/** Returns the offset of the stream's oldest record, or null if the request fails. */
async function startOffset(url, jwt) {
  const response = await fetchWithRetries(url, { method: "HEAD", headers: { Authorization: `Bearer ${jwt}` } })
  return response.headers.get("Stream-Start-Offset")
}

/** Passes each message of a room to `show` once, in order. Never returns. */
async function follow(room, show, setStatus) {
  const url = `/v1/stream/chat/${room}`
  let offset = null
  for (;;) {
    const { jwt } = await currentSession()
    const start = offset ? { offset } : { last: HISTORY }
    const source = new EventSource(`${url}?${new URLSearchParams({ ...start, live: "sse", access_token: jwt })}`)
    source.addEventListener("data", (event) => {
      offset = event.lastEventId
      JSON.parse(event.data).forEach(show)
    })
    source.addEventListener("control", (event) => {
      offset = event.lastEventId
      setStatus("live")
    })
    await new Promise((resolve) => source.addEventListener("error", resolve))
    const refused = source.readyState === EventSource.CLOSED
    source.close()
    setStatus("reconnecting")
    if (refused && offset) {
      // Retention may have deleted the next records. Offsets sort as strings.
      const oldest = await startOffset(url, jwt)
      if (oldest && oldest > offset) offset = oldest
    }
    await pause()
  }
}

/** Returns a function that sends a message after all earlier ones. A retry has the same page ID and number. */
function sender(room, setError) {
  let queue = Promise.resolve()
  let count = 0
  return (text) => {
    const body = JSON.stringify({ page: PAGE, number: count++, text })
    queue = queue.then(async () => {
      const headers = { "Content-Type": "application/json" }
      const response = await fetchWithRetries(`/api/rooms/${room}`, { method: "POST", headers, body })
      if (!response.ok) setError(`Could not send: ${text}`)
    })
  }
}

function addRoom(room) {
  const section = document.querySelector("template").content.firstElementChild.cloneNode(true)
  const [title, status, list, input, error] = section.querySelectorAll("h2, small, ul, input, output")
  section.id = title.textContent = room
  document.querySelector("main").append(section)

  const send = sender(room, (text) => (error.textContent = text))
  input.form.addEventListener("submit", (event) => {
    event.preventDefault()
    send(input.value)
    input.value = ""
  })

  function show(message) {
    const item = document.createElement("li")
    item.textContent = `${message.user}: ${message.text}` // Never innerHTML: other users wrote this text.
    list.append(item)
    list.scrollTop = list.scrollHeight
  }
  follow(room, show, (text) => (status.textContent = text))
}

const { rooms } = await currentSession()
rooms.forEach(addRoom)
