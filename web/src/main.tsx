import { render } from "preact"
import { useEffect, useState } from "preact/hooks"
import { ContainerApp } from "./container_app.tsx"
import { AskError, fetchFrom } from "./net/ask.ts"
import type { Readiness } from "./net/container_api.ts"
import type { NodeReadiness } from "./net/stream_api.ts"
import { StreamApp } from "./stream_app.tsx"
import "./style.css"

const EVERY_MS = 1000

/** Both services answer /ready, also while they are not; only a container node speaks of a quorum. */
function App() {
  const [ready, setReady] = useState<Readiness | NodeReadiness>()
  useEffect(() => {
    const look = async () => {
      try {
        const said = await (await fetchFrom("/ready")).json() as Readiness | NodeReadiness
        if ("ready" in said) setReady(said)
      } catch (error) {
        if (!(error instanceof AskError || error instanceof SyntaxError)) throw error
      }
      setTimeout(look, EVERY_MS)
    }
    void look()
  }, [])
  if (!ready) return <p class="empty">Connecting to {location.host} …</p>
  return "quorum" in ready ? <ContainerApp ready={ready} /> : <StreamApp ready={ready} />
}

render(<App />, document.body)
