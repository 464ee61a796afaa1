// state.mjs URL: the State Protocol's database over a stream. One client changes it, another one has followed since before
// the first change, and a third comes late; all must see the same.
import { DurableStream } from "@durable-streams/client"
import { createStateSchema } from "@durable-streams/state"
import { createStreamDB } from "@durable-streams/state/db"

const url = process.argv[2]
const anything = { "~standard": { version: 1, vendor: "test", validate: (value) => ({ value }) } }
const state = createStateSchema({ people: { schema: anything, type: "person", primaryKey: "id" } })

async function join(live) {
  const db = createStreamDB({ streamOptions: { url, contentType: "application/json" }, live, state })
  await db.preload()
  return db
}

const people = (db) => [...db.collections.people.values()].map(({ id, name }) => `${id}: ${name}`).sort()

async function until(db, wanted) {
  const end = Date.now() + 60_000
  while (JSON.stringify(people(db)) !== JSON.stringify(wanted)) {
    if (Date.now() > end) throw new Error(`waited in vain for ${wanted}: ${people(db)}`)
    await new Promise((done) => setTimeout(done, 10))
  }
}

const stream = await DurableStream.create({ url, contentType: "application/json" })
const followers = [await join("sse"), await join("long-poll")]
const change = (event) => stream.append(JSON.stringify(event))
for (let id = 0; id < 20; id++) await change(state.people.insert({ value: { id: `${id}`, name: "new" } }))
for (let id = 0; id < 20; id += 2) await change(state.people.update({ value: { id: `${id}`, name: "changed" } }))
for (let id = 0; id < 20; id += 4) await change(state.people.delete({ key: `${id}` }))
const wanted = Array.from({ length: 20 }, (_, id) => id)
  .filter((id) => id % 4 !== 0)
  .map((id) => `${id}: ${id % 2 ? "new" : "changed"}`)
  .sort()
for (const db of [...followers, await join(false)]) await until(db, wanted)
console.log(JSON.stringify({ people: wanted.length }))
process.exit(0)
