import { useState } from "preact/hooks"
import type { ConfigList, File, SecretList } from "../net/container_api.ts"
import type { FileKind } from "../net/files.ts"
import { useLive } from "../net/live.ts"
import { linkTo } from "../net/route.ts"
import { Empty } from "../parts/notice.tsx"
import { Table } from "../parts/table.tsx"
import { agoText } from "../text/time.ts"
import { KeepDialog } from "./keep_dialog.tsx"
import { RemoveFileDialog } from "./remove_dialog.tsx"
import { Users } from "./users.tsx"

type Asked = { what: "create" } | { what: "replace" | "remove", file: File }

const TITLES = { config: "Configs", secret: "Secrets" }

/** All configs, or all secrets. A config is changed on a page of its own, where its text is. */
export function FileTable({ kind }: { kind: FileKind }) {
  const [asked, setAsked] = useState<Asked>()
  const { data, error, refresh } = useLive<Partial<ConfigList & SecretList>>(`/v1/${kind}s`)
  const close = () => {
    setAsked(undefined)
    refresh()
  }
  return <section aria-labelledby={`${kind}s`}>
    <header class="bar">
      <h2 id={`${kind}s`}>{TITLES[kind]}</h2>
      <button onClick={() => setAsked({ what: "create" })}>Create a {kind} …</button>
    </header>
    {data ? <Table caption={TITLES[kind]} rows={data[`${kind}s`] ?? []} keyOf={file => file.name} empty={`No ${kind}s yet.`}
      columns={[
        { title: kind, kind: "name", show: file => kind === "config" ? <a href={linkTo("files", file.name)}>{file.name}</a> : file.name },
        { title: "used by", kind: "wide", show: file => <Users services={file.used_by} /> },
        { title: "changed", kind: "number", show: file => agoText(file.changed_at) },
        { title: "actions", show: file => <span class="actions">
          {kind === "secret" && <button aria-label={`Replace ${file.name}`} onClick={() => setAsked({ what: "replace", file })}>Replace …</button>}
          <button aria-label={`Remove ${file.name}`} disabled={file.used_by.length > 0}
            onClick={() => setAsked({ what: "remove", file })}>Remove …</button>
        </span> },
      ]} /> : <Empty error={error} />}
    {asked?.what === "create" && <KeepDialog kind={kind} onClose={close} />}
    {asked?.what === "replace" && <KeepDialog kind={kind} file={asked.file} onClose={close} />}
    {asked?.what === "remove" && <RemoveFileDialog kind={kind} name={asked.file.name} onClose={close} />}
  </section>
}
