import { useState } from "preact/hooks"
import { change } from "../net/ask.ts"
import { kindOfRemote } from "../net/backup.ts"
import type { Backup, BackupTarget } from "../net/container_api.ts"
import { useDoing } from "../parts/action.tsx"
import { Dialog } from "../parts/dialog.tsx"

function Field({ name, id, value, hint, onValue }: {
  name: string, id: string, value: string, hint?: string, onValue: (value: string) => void
}) {
  return <div class="field">
    <label for={id}>{name}</label>
    <input id={id} value={value} onInput={event => onValue(event.currentTarget.value.trim())} spellcheck={false} autocomplete="off" />
    {hint && <span class="hint">{hint}</span>}
  </div>
}

/** Says where the backup goes. Credentials that are left empty stay as they are while the URL is the same. */
export function BackupPlaceDialog({ backup, onClose }: { backup: Backup, onClose: () => void }) {
  const [url, setUrl] = useState(backup.url ?? "")
  const [branch, setBranch] = useState(backup.branch ?? "main")
  const [hostKey, setHostKey] = useState(backup.host_key ?? "")
  const [credential, setCredential] = useState("")
  const [after, setAfter] = useState(backup.after ?? "")
  const doing = useDoing()
  const kind = kindOfRemote(url)
  const save = () => doing.run(async () => {
    const secret = credential === "" ? {} : kind === "ssh" ? { ssh_key: credential } : { password: credential.trim() }
    await change("PUT", "/v1/backup",
      { url, branch, ...kind === "ssh" && { host_key: hostKey }, ...kind !== "path" && secret, ...after !== "" && { after } } satisfies BackupTarget)
    onClose()
  })
  return <Dialog title="Backup repository" action="Save" isReady={url !== ""} doing={doing} onAgree={save} onClose={onClose}>
    <Field name="URL" id="backup-url" value={url} onValue={setUrl}
      hint="A bare git repository: a path that exists on every voter, git@host:path, or https://user@host/path" />
    <Field name="branch" id="backup-branch" value={branch} onValue={setBranch} />
    {kind !== "path" && <div class="field">
      <label for="backup-credential">{kind === "ssh" ? "SSH private key, without a passphrase" : "password or access token"}</label>
      <textarea id="backup-credential" class="covered" rows={3} value={credential} spellcheck={false} autocomplete="off"
        onInput={event => setCredential(event.currentTarget.value)} />
      <span class="hint">The credential is stored encrypted and is never shown again.</span>
    </div>}
    {kind === "ssh" && <Field name="host key" id="backup-host-key" value={hostKey} onValue={setHostKey}
      hint="The server's fingerprint (SHA256:…). To get it, run: ssh-keyscan HOST | ssh-keygen -lf -" />}
    <Field name="continue after ID" id="backup-after" value={after} onValue={setAfter}
      hint="Usually empty. If the branch holds another cluster's backup, or changes lost in a forced quorum recovery, restore them first. Then enter the ID from the backup error." />
  </Dialog>
}
