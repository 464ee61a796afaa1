import { useState } from "preact/hooks"
import { go, linkTo } from "../net/route.ts"
import { DeployForm } from "./deploy_form.tsx"

const EXAMPLE = `services:
  web:
    image: nginx:1.28
    ports: ["8080:80"]
`

export function NewStackPage() {
  const [name, setName] = useState("")
  return <>
    <h1><a href={linkTo("stacks")}>Stacks</a> / new</h1>
    <div class="field">
      <label for="stack-name">Name</label>
      <input id="stack-name" value={name} onInput={event => setName(event.currentTarget.value.trim())} spellcheck={false} autocomplete="off" />
      <span class="hint">Use letters, digits, dashes and underscores. If the compose file refers to local files, deploy it
        with <code>clouduler stack deploy</code>, which uploads them.</span>
    </div>
    <DeployForm name={name} compose={EXAMPLE} variables={[]} onDeployed={() => go("stacks", name)} />
  </>
}
