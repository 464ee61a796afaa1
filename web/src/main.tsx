import { render } from "preact"
import { useEffect, useState } from "preact/hooks"
import { ContainerApp } from "./container_app.tsx"
import { AskError, fetchFrom } from "./net/ask.ts"
import type { Ready } from "./net/container.ts"
import { StreamApp } from "./stream_app.tsx"
import type { StreamReady } from "./stream_app.tsx"
import "./style.css"

const EVERY_MS = 1000

/** Both services answer /ready, also while they are not; only a container node speaks of a quorum. */
function App() {
  const [ready, setReady] = useState<Ready | StreamReady>()
  useEffect(() => {
    const look = async () => {
      try {
        const said = await (await fetchFrom("/ready")).json() as Ready | StreamReady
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
