import { useLive } from "../net/live.ts"
import type { Volume, VolumeBackup, VolumeBackups, VolumeQuota } from "../net/volumes.ts"
import type { Tone } from "../parts/badge.tsx"
import { Badge } from "../parts/badge.tsx"
import type { Column } from "../parts/table.tsx"
import { agoText, bytesText } from "../text/time.ts"

const BACKUPS_EVERY_MS = 2000
// Each list reads the usage from the drive, and waits up to 31 seconds for a node.
const QUOTAS_EVERY_MS = 15_000
const QUOTAS_TIMEOUT_MS = 40_000

const TONES: Record<VolumeBackup["state"], Tone> = {
  off: "plain", unset: "wait", paused: "wait", pending: "plain", ok: "good", incomplete: "bad", failed: "bad", overdue: "bad",
}

function LastBackup({ backup }: { backup?: VolumeBackup }) {
  if (!backup) return null
  return <>
    <Badge tone={TONES[backup.state]}>{backup.state === "unset" ? "no method" : backup.state}</Badge>
    {backup.last_at && ` ${agoText(backup.last_at)}`}
  </>
}

function quotaText(quota?: VolumeQuota): string {
  if (!quota) return ""
  return `${quota.used_bytes === null ? "unknown" : bytesText(quota.used_bytes)} of ${bytesText(quota.quota_bytes)}`
}

/** The columns of backups and quotas. Each exists only if the cluster uses its feature. */
export function useBackupColumns(): { columns: Column<Volume>[], warnings: string[] } {
  const backups = useLive<VolumeBackups>("/v1/volume-backups", BACKUPS_EVERY_MS).data
  const quotas = useLive<{ quotas: VolumeQuota[] }>("/v1/volume-quotas", QUOTAS_EVERY_MS, QUOTAS_TIMEOUT_MS).data?.quotas ?? []
  const backupOf = new Map(backups?.volumes.map(one => [`${one.node}/${one.name}`, one.backup]))
  const columns: Column<Volume>[] = []
  if (backups?.repository) {
    columns.push({ title: "last backup", show: one => <LastBackup backup={backupOf.get(`${one.node}/${one.name}`)} /> })
  }
  if (quotas.length > 0) columns.push({ title: "quota", show: one => quotaText(quotas.find(({ name }) => name === one.name)) })
  return { columns, warnings: backups?.warnings ?? [] }
}
