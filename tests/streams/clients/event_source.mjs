// event_source.mjs URL: prints each data event of an EventSource, as a browser has it, until it stops by itself.
import { EventSource } from "eventsource"

const source = new EventSource(process.argv[2])
// The library's timer for a reconnect does not keep the process alive.
const alive = setInterval(() => source.readyState === EventSource.CLOSED && clearInterval(alive), 100)
let controls = 0
source.addEventListener("data", (event) => console.log(event.data))
source.addEventListener("control", () => (controls += 1))
source.addEventListener("error", () => {
  if (source.readyState === EventSource.CLOSED) console.log(`stopped after ${controls > 0 ? "controls" : "nothing"}`)
})
