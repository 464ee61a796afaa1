import { useState } from "preact/hooks"
import { change } from "../net/ask.ts"
import type { Scale, ServiceRestarted, ServiceScaled } from "../net/container_api.ts"
import { servicePath } from "../net/operations.ts"
import { useDoing } from "../parts/action.tsx"
import { Dialog } from "../parts/dialog.tsx"
import { count } from "../text/time.ts"
import type { Outcome } from "./outcome.tsx"

interface Props {
  stack: string
  service: string
  onDone: (outcome: Outcome) => void
  onClose: () => void
}

export function RestartDialog({ stack, service, onDone, onClose }: Props) {
  const doing = useDoing()
  const restart = () => doing.run(async () => {
    const { warnings } = await change<ServiceRestarted>("POST", `${servicePath(stack, service)}/restart`)
    onDone({ text: `Requested a restart of ${stack}.${service}.`, warnings })
  })
  return <Dialog title={`Restart ${stack}.${service}`} action="Restart" isDanger doing={doing} onAgree={restart} onClose={onClose}>
    <p>Every container of this service is replaced, in the order and at the pace of its <code>update_config</code>. Files
      outside volumes and drives are lost.</p>
  </Dialog>
}

function scaleEffect(from: number, to: number): string {
  if (to === from) return `The service has ${count(from, "replica")}.`
  if (to > from) return `This adds ${count(to - from, "instance")}.`
  return `This stops and removes ${count(from - to, "instance")}.${to === 0 ? " The service will be unavailable." : ""}`
}

export function ScaleDialog({ stack, service, replicas, onDone, onClose }: Props & { replicas: number }) {
  const [text, setText] = useState(String(replicas))
  const doing = useDoing()
  const wanted = /^\d{1,9}$/.test(text.trim()) ? Number(text) : undefined
  const scale = () => doing.run(async () => {
    if (wanted === undefined) return
    const { warnings } = await change<ServiceScaled>("POST", `${servicePath(stack, service)}/scale`, { replicas: wanted } satisfies Scale)
    onDone({ text: `Set ${stack}.${service} to ${count(wanted, "replica")}.`, warnings })
  })
  return <Dialog title={`Scale ${stack}.${service}`} action="Scale" isDanger={wanted !== undefined && wanted < replicas}
    isReady={wanted !== undefined && wanted !== replicas} doing={doing} onAgree={scale} onClose={onClose}>
    <div class="field">
      <label for="replicas">replicas</label>
      <input id="replicas" class="short" inputMode="numeric" autocomplete="off" value={text} aria-describedby="scale-effect"
        aria-invalid={wanted === undefined} onInput={event => setText(event.currentTarget.value)} />
    </div>
    <p id="scale-effect">{wanted === undefined ? "Enter a whole number, 0 or more." : scaleEffect(replicas, wanted)}</p>
    <p class="hint">The next <code>clouduler stack deploy</code> sets the number of replicas from the compose file again.</p>
  </Dialog>
}
