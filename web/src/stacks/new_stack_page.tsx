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
  const [deployed, setDeployed] = useState<string>()
  // The page stays if the deploy has reported on volumes, so that the report can be read.
  const onDeployed = (hasVolumeLines: boolean) => hasVolumeLines ? setDeployed(name) : go("stacks", name)
  return <>
    <h1><a href={linkTo("stacks")}>Stacks</a> / new</h1>
    <div class="field">
      <label for="stack-name">Name</label>
      <input id="stack-name" value={name} onInput={event => setName(event.currentTarget.value.trim())} spellcheck={false} autocomplete="off" />
      <span class="hint">Use letters, digits, dashes and underscores. If the compose file refers to local files, deploy it
        with <code>clouduler stack deploy</code>, which uploads them.</span>
    </div>
    <DeployForm name={name} compose={EXAMPLE} variables={[]} onDeployed={onDeployed} />
    {deployed !== undefined && <p><a href={linkTo("stacks", deployed)}>Open stack {deployed}</a></p>}
  </>
}
