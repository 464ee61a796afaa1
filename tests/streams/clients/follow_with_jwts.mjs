// follow_with_jwts.mjs URL LIVE TOKEN_URL: follows a stream with the official client up to the message "end", and prints the others.
// Each request gets its JWT from TOKEN_URL.
import { stream } from "@durable-streams/client"

const [url, live, tokenUrl] = process.argv.slice(2)
const headers = { Authorization: async () => `Bearer ${await (await fetch(tokenUrl)).text()}` }
const response = await stream({ url, offset: "-1", live, headers })
const messages = []
for await (const message of response.jsonStream()) {
  if (message === "end") break
  messages.push(message)
}
console.log(JSON.stringify(messages))
process.exit(0)
