// event_source.mjs URL: prints each data event of an EventSource, as a browser has it, until it stops by itself.
import { EventSource } from "eventsource"

const source = new EventSource(process.argv[2])
let controls = 0
source.addEventListener("data", (event) => console.log(event.data))
source.addEventListener("control", () => (controls += 1))
source.addEventListener("error", () => {
  if (source.readyState === EventSource.CLOSED) console.log(`stopped after ${controls > 0 ? "controls" : "nothing"}`)
})
