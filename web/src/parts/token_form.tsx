import { useState } from "preact/hooks"
import { showToken, useTokenWanted } from "../net/token.ts"

/** Where the node asked for a token: a field for it. */
export function TokenForm() {
  const isWanted = useTokenWanted()
  const [token, setToken] = useState("")
  if (!isWanted) return null
  const show = (event: Event) => {
    event.preventDefault()
    showToken(token)
  }
  return <form class="notice wait" onSubmit={show}>
    <label>This node requires an access token:{" "}
      <input type="password" autocomplete="off" value={token} onInput={event => setToken(event.currentTarget.value)} />
    </label>{" "}
    <button type="submit" class="primary" disabled={token.trim() === ""}>Sign in</button>
  </form>
}
