import { useState } from "preact/hooks"
import { change, isConflict } from "../net/ask.ts"
import type { ServiceStarted, ServiceStateChange, StackStarted, StackStateChange } from "../net/container_api.ts"
import { servicePath } from "../net/operations.ts"
import { useDoing } from "../parts/action.tsx"
import { Dialog } from "../parts/dialog.tsx"
import type { Outcome } from "../releases/outcome.tsx"
import type { Choices } from "../volumes/volume_choices.tsx"
import { choiceFields, VolumeChoices } from "../volumes/volume_choices.tsx"

interface Props {
  stack: string
  service?: string // Undefined: the whole stack.
  onDone: (outcome: Outcome) => void
  onClose: () => void
}

const nameOf = (stack: string, service: string | undefined) => service === undefined ? stack : `${stack}.${service}`

function pathOf(stack: string, service: string | undefined): string {
  return service === undefined ? `/v1/stacks/${encodeURIComponent(stack)}` : servicePath(stack, service)
}

export function StopDialog({ stack, service, onDone, onClose }: Props) {
  const doing = useDoing()
  const name = nameOf(stack, service)
  const stop = () => doing.run(async () => {
    const { warnings } = await change<StackStateChange | ServiceStateChange>("POST", `${pathOf(stack, service)}/stop`)
    onDone({ text: `Requested a stop of ${name}.`, warnings })
  })
  return <Dialog title={`Stop ${name}`} action="Stop" isDanger doing={doing} onAgree={stop} onClose={onClose}>
    <p>All containers of this {service === undefined ? "stack" : "service"} stop until you start it again, even after a deploy.
      Volumes and replica counts are kept.</p>
  </Dialog>
}

export function StartDialog({ stack, service, onDone, onClose }: Props) {
  const [choices, setChoices] = useState<Choices>()
  const doing = useDoing()
  const name = nameOf(stack, service)
  const start = () => doing.run(async () => {
    try {
      const { warnings, volumes } =
        await change<StackStarted | ServiceStarted>("POST", `${pathOf(stack, service)}/start`, choiceFields(choices ?? {}))
      onDone({ text: `Requested a start of ${name}.`, warnings, volumes })
    } catch (error) {
      if (isConflict(error)) setChoices(choices ?? {})
      throw error
    }
  })
  return <Dialog title={`Start ${name}`} action="Start" doing={doing} onAgree={start} onClose={onClose}>
    <p>{service === undefined ? "All services of this stack start" : "This service starts"} with the recorded volumes.</p>
    {choices && <VolumeChoices id="start" choices={choices} onInput={setChoices} />}
  </Dialog>
}
