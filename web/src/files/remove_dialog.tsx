import { change } from "../net/ask.ts"
import { pathOfFile } from "../net/files.ts"
import type { FileKind } from "../net/files.ts"
import { useDoing } from "../parts/action.tsx"
import { Dialog } from "../parts/dialog.tsx"

export function RemoveFileDialog({ kind, name, onRemoved, onClose }: {
  kind: FileKind, name: string, onRemoved?: () => void, onClose: () => void
}) {
  const doing = useDoing()
  const remove = () => doing.run(async () => {
    await change("DELETE", pathOfFile(kind, name))
    onClose()
    onRemoved?.()
  })
  return <Dialog title={`Remove ${name}`} action="Remove" isDanger doing={doing} onAgree={remove} onClose={onClose}>
    <p>The {kind} will be permanently deleted from the cluster. No service uses it.</p>
  </Dialog>
}
