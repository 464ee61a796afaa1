import { useState } from "preact/hooks"
import { change } from "../net/ask.ts"
import type { Volume, VolumeRemoved } from "../net/container_api.ts"
import { locationOf, volumePath } from "../net/volumes.ts"
import { useDoing } from "../parts/action.tsx"
import { Dialog } from "../parts/dialog.tsx"
import type { Outcome } from "../releases/outcome.tsx"
import { visible } from "../text/visible.ts"

export function RemoveVolumeDialog({ volume, isOnMember, onDone, onClose }: {
  volume: Volume, isOnMember: boolean, onDone: (outcome: Outcome) => void, onClose: () => void
}) {
  const [typed, setTyped] = useState("")
  const [forgets, setForgets] = useState(!isOnMember)
  const doing = useDoing()
  const mayForget = !isOnMember || volume.phase === "missing" || volume.type === "drive-path"
  const remove = () => doing.run(async () => {
    const query = new URLSearchParams()
    if (volume.node !== "") query.set("node", volume.node)
    if (forgets) query.set("forget", "true")
    if (volume.drive && !forgets) query.set("confirm", typed)
    const { warnings } = await change<VolumeRemoved>("DELETE", `${volumePath(volume)}?${query.toString().replaceAll("+", "%20")}`)
    onDone({ text: forgets ? `Dropped the record of ${volume.name}.` : `Removed ${volume.name} from ${locationOf(volume)}.`, warnings })
  })
  return <Dialog title={`Remove ${volume.name}`} action={forgets ? "Forget" : "Remove"} isDanger isReady={typed === volume.name}
    doing={doing} onAgree={remove} onClose={onClose}>
    <p>{visible(forgets ? "The cluster drops its record of this volume. No data is deleted."
      : `All files of this volume on ${locationOf(volume)} will be permanently deleted.`)}</p>
    <div class="field">
      <label for="volume-name">Type the volume's name to confirm</label>
      <input id="volume-name" value={typed} spellcheck={false} autocomplete="off" onInput={event => setTyped(event.currentTarget.value)} />
    </div>
    {mayForget && <label class="check">
      <input type="checkbox" checked={forgets} disabled={!isOnMember} onChange={event => setForgets(event.currentTarget.checked)} />
      Only forget the record{isOnMember ? "" : ", because the node is not in the cluster"}
    </label>}
  </Dialog>
}
