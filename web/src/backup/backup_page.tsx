import { useState } from "preact/hooks"
import { change } from "../net/ask.ts"
import type { Backup } from "../net/container_api.ts"
import { useLive } from "../net/live.ts"
import { useDoing } from "../parts/action.tsx"
import { Badge } from "../parts/badge.tsx"
import type { Tone } from "../parts/badge.tsx"
import { Dialog } from "../parts/dialog.tsx"
import { Facts } from "../parts/facts.tsx"
import { Empty, Notice } from "../parts/notice.tsx"
import { agoText } from "../text/time.ts"
import { BackupPlaceDialog } from "./place_dialog.tsx"

const STATES: Record<Backup["state"], { tone: Tone, text: string }> = {
  off: { tone: "plain", text: "off" },
  saved: { tone: "good", text: "up to date" },
  waiting: { tone: "wait", text: "changes pending" },
  failing: { tone: "bad", text: "failing" },
}

function TurnOffDialog({ onClose }: { onClose: () => void }) {
  const doing = useDoing()
  const turnOff = () => doing.run(async () => {
    await change("DELETE", "/v1/backup")
    onClose()
  })
  return <Dialog title="Turn off the backup" action="Turn off" isDanger doing={doing} onAgree={turnOff} onClose={onClose}>
    <p>Existing commits stay in the repository. Future changes will not be backed up.</p>
  </Dialog>
}

function Actions({ backup, onChange }: { backup: Backup, onChange: () => void }) {
  const [open, setOpen] = useState<"place" | "off">()
  const looking = useDoing()
  const look = () => looking.run(async () => {
    await change("POST", "/v1/backup/now", {})
    onChange()
  })
  const close = () => {
    setOpen(undefined)
    onChange()
  }
  const isOff = backup.state === "off"
  return <>
    <div class="actions">
      <button type="button" class={isOff ? "primary" : ""} onClick={() => setOpen("place")}>{isOff ? "Set up …" : "Change …"}</button>
      {!isOff && <button type="button" disabled={looking.isBusy} onClick={look}>{looking.isBusy ? "Backing up …" : "Back up now"}</button>}
      {!isOff && <button type="button" onClick={() => setOpen("off")}>Turn off …</button>}
    </div>
    {looking.error && <Notice tone="bad">{looking.error}</Notice>}
    {open === "place" && <BackupPlaceDialog backup={backup} onClose={close} />}
    {open === "off" && <TurnOffDialog onClose={close} />}
  </>
}

function Content({ backup, onChange }: { backup: Backup, onChange: () => void }) {
  const { tone, text } = STATES[backup.state]
  return <>
    <p><Badge tone={tone}>{text}</Badge></p>
    {backup.problem && <Notice tone="bad" title="The last backup attempt failed: ">{backup.problem}</Notice>}
    {backup.state !== "off" && backup.incomplete.length > 0 && <Notice tone="wait" title="The backup is incomplete: ">
      deploy {backup.incomplete.join(", ")} again. An earlier Clouduler version did not store all the inputs of these stacks.
    </Notice>}
    <Facts facts={[
      ["repository", backup.url],
      ["branch", backup.branch],
      ["latest commit", backup.commit && <code>{backup.commit.slice(0, 12)}</code>],
      ["last backup", backup.saved_at && agoText(backup.saved_at)],
      ["pending changes", backup.changed_at && `made ${agoText(backup.changed_at)}`],
      ["recovery key", backup.recovery_key && `created ${agoText(backup.recovery_key.made_at)}`],
    ]} />
    {backup.recovery_key ? <Actions backup={backup} onChange={onChange} />
      : <Notice tone="wait" title="Create a recovery key first. ">
        You need the key to restore a backup. Run <code>clouduler recovery-key create</code> on a voter. The private key is shown only once,
        and never in a browser.
      </Notice>}
    <p class="hint">To restore from the backup, run <code>clouduler restore</code>.</p>
  </>
}

export function BackupPage() {
  const { data, error, refresh } = useLive<Backup>("/v1/backup")
  return <>
    <h1>Backup</h1>
    <p class="hint">Changes to stacks, configs, secrets and settings are committed to a git repository. Data that containers write is not backed up.</p>
    {data ? <Content backup={data} onChange={refresh} /> : <Empty error={error} />}
  </>
}
