import { useEffect, useState } from "preact/hooks"
import type { WholeConfig } from "../net/container.ts"
import { keep, pathOfFile, textOfBase64 } from "../net/files.ts"
import { useLive } from "../net/live.ts"
import { go, linkTo } from "../net/route.ts"
import { useDoing } from "../parts/action.tsx"
import { Facts } from "../parts/facts.tsx"
import { Empty, Notice } from "../parts/notice.tsx"
import { Editor } from "../stacks/editor.tsx"
import { agoText } from "../text/time.ts"
import { KeepDialog } from "./keep_dialog.tsx"
import { RemoveFileDialog } from "./remove_dialog.tsx"
import { Users } from "./users.tsx"

/** Shows the newest text, but for what somebody is changing here: that stays as it is until it is saved. */
function ConfigForm({ config, text }: { config: WholeConfig, text: string }) {
  const [begun, setBegun] = useState({ text, version: config.version })
  const [edited, setEdited] = useState(text)
  const doing = useDoing()
  const isEdited = edited !== begun.text
  useEffect(() => {
    if (isEdited || config.version < begun.version) return
    setBegun({ text, version: config.version })
    setEdited(text)
  }, [config.version])
  const save = (event: Event) => {
    event.preventDefault()
    void doing.run(async () => {
      const version = await keep("config", config.name, new TextEncoder().encode(edited), false)
      setBegun({ text: edited, version })
    })
  }
  const news = config.used_by.length > 0 ? `Saving restarts ${config.used_by.join(", ")}` : "Not saved"
  return <form onSubmit={save}>
    {config.version > begun.version && isEdited &&
      <Notice tone="wait">This config was changed elsewhere while you were editing. Saving overwrites that change.</Notice>}
    <Editor label={`Content of ${config.name}`} value={edited} messages={[]} onInput={setEdited} />
    {doing.error && <Notice tone="bad">{doing.error}</Notice>}
    <div class="actions">
      <button class="primary" disabled={doing.isBusy || !isEdited}>{doing.isBusy ? "Saving …" : "Save"}</button>
      <span role="status" class="hint">{isEdited ? news : ""}</span>
    </div>
  </form>
}

export function ConfigPage({ name }: { name: string }) {
  const [asked, setAsked] = useState<"replace" | "remove">()
  const { data: config, error, refresh } = useLive<WholeConfig>(pathOfFile("config", name))
  const text = config && textOfBase64(config.base64)
  return <>
    <header class="bar">
      <h1><a href={linkTo("files")}>Configs and secrets</a> / {name}</h1>
      <button disabled={!config} onClick={() => setAsked("replace")}>Replace …</button>
      <button disabled={!config || config.used_by.length > 0} onClick={() => setAsked("remove")}>Remove …</button>
    </header>
    {config ? <>
      <Facts facts={[["used by", <Users services={config.used_by} />], ["changed", agoText(config.changed_at)]]} />
      {text === undefined ? <p class="empty">This config contains binary data or carriage returns, so it cannot be edited here. Use Replace to upload a new file.</p>
        : <ConfigForm config={config} text={text} />}
    </> : <Empty error={error} />}
    {asked === "replace" && <KeepDialog kind="config" file={config} onClose={() => {
      setAsked(undefined)
      refresh()
    }} />}
    {asked === "remove" && <RemoveFileDialog kind="config" name={name} onRemoved={() => go("files")} onClose={() => setAsked(undefined)} />}
  </>
}
