import { useState } from "preact/hooks"
import type { FileKind } from "../net/files.ts"

/** What a config or secret is to be: typed, or taken from a file of this computer as it is. */
export function ContentField({ kind, onContent }: { kind: FileKind, onContent: (bytes: Uint8Array) => void }) {
  const [text, setText] = useState("")
  const [file, setFile] = useState<File>()
  const type = (next: string) => {
    setText(next)
    onContent(new TextEncoder().encode(next))
  }
  const take = async (next: File | undefined) => {
    setFile(next)
    onContent(next ? new Uint8Array(await next.arrayBuffer()) : new TextEncoder().encode(text))
  }
  return <>
    {!file && <div class="field">
      <label for="content">content</label>
      <textarea id="content" class={kind === "secret" ? "covered" : undefined} rows={6} value={text} spellcheck={false}
        autocomplete="off" onInput={event => type(event.currentTarget.value)} />
    </div>}
    <div class="field">
      <label for="file">{file ? "file" : "or upload a file"}</label>
      <input id="file" type="file" onChange={event => void take(event.currentTarget.files?.[0])} />
    </div>
  </>
}
