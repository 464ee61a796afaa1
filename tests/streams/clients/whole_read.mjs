// whole_read.mjs URL: what the official client makes of a stream that it reads once, without following it.
import { createHash } from "node:crypto"
import { stream } from "@durable-streams/client"

const answer = await stream({ url: process.argv[2], offset: "-1", live: false })
const digest = createHash("sha256")
let bytes = 0
for await (const piece of answer.bodyStream()) {
  digest.update(piece)
  bytes += piece.length
}
console.log(JSON.stringify({ bytes, sha256: digest.digest("hex"), upToDate: answer.upToDate }))
