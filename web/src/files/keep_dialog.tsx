import { useState } from "preact/hooks"
import type { File } from "../net/container_api.ts"
import { keep } from "../net/files.ts"
import type { FileKind } from "../net/files.ts"
import { useDoing } from "../parts/action.tsx"
import { Dialog } from "../parts/dialog.tsx"
import { ContentField } from "./content_field.tsx"

/** Makes a config or secret; `file`: gives that one another text. */
export function KeepDialog({ kind, file, onClose }: { kind: FileKind, file?: File | undefined, onClose: () => void }) {
  const [name, setName] = useState(file?.name ?? "")
  const [content, setContent] = useState<Uint8Array>(new Uint8Array())
  const doing = useDoing()
  const save = () => doing.run(async () => {
    await keep(kind, name, content, !file)
    onClose()
  })
  const isReady = name !== "" && (kind === "config" || content.length > 0)
  return <Dialog title={file ? `Replace ${file.name}` : `Create a ${kind}`} action={file ? "Replace" : "Create"} isReady={isReady}
    doing={doing} onAgree={save} onClose={onClose}>
    {!file && <div class="field">
      <label for="file-name">name</label>
      <input id="file-name" value={name} onInput={event => setName(event.currentTarget.value.trim())} spellcheck={false} autocomplete="off" />
    </div>}
    <ContentField kind={kind} onContent={setContent} />
    {kind === "secret" && <p class="hint">The secret is stored encrypted and is never shown again.</p>}
    {file && file.used_by.length > 0 && <p>Replacing this {kind} restarts {file.used_by.join(", ")}.</p>}
  </Dialog>
}
