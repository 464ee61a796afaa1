// yjs_compaction.mjs NODE_URL: two people edit a document while its server makes snapshots; late joiners must see every edit.
import { YjsProvider } from "@durable-streams/y-durable-streams"
import { YjsServer } from "@durable-streams/y-durable-streams/server"
import * as Y from "yjs"

const EDITS = 60
const server = new YjsServer({ port: 0, dsServerUrl: process.argv[2], compactionThreshold: 400 })
await server.start()

function join() {
  const doc = new Y.Doc()
  const provider = new YjsProvider({ doc, baseUrl: `${server.url}/v1/yjs/test`, docId: "notes" })
  return { doc, provider }
}

async function until(what, condition) {
  const end = Date.now() + 30_000
  while (!condition()) {
    if (Date.now() > end) throw new Error(`waited in vain for ${what()}`)
    await new Promise((done) => setTimeout(done, 10))
  }
}

const has = (one, count) => one.doc.getArray("edits").length === count
const writers = [join(), join()]
const everybody = [...writers]
await until(() => "both to be connected", () => writers.every((one) => one.provider.synced))
for (let edit = 0; edit < EDITS; edit++) {
  writers[edit % 2].doc.getArray("edits").push([`edit ${edit} ${"x".repeat(40)}`])
  await until(() => `edit ${edit} at both: ${writers.map((one) => one.doc.getArray("edits").length)}`,
    () => writers.every((one) => has(one, edit + 1)))
  if (edit % 10 === 9) {
    const late = join()
    everybody.push(late)
    await until(() => `a late joiner to see ${edit + 1} edits: ${late.doc.getArray("edits").length}`, () => has(late, edit + 1))
  }
}
await until(() => "everybody to see the same", () => everybody.every((one) => has(one, EDITS)))
console.log(JSON.stringify({ everybody: everybody.length, edits: EDITS }))
process.exit(0)
