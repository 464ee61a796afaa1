import type { Volume, VolumeBackup, VolumeBackupStatus, VolumeQuota, VolumeQuotaList } from "../net/container_api.ts"
import { useLive } from "../net/live.ts"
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

/** The nodes measure a volume only for its quota and its backups. */
function sizeText(quota?: VolumeQuota, backup?: VolumeBackup): string {
  const limit = quota?.quota_bytes == null ? "" : ` of ${bytesText(quota.quota_bytes)}`
  if (quota?.used_bytes != null) return bytesText(quota.used_bytes) + limit
  if (backup?.bytes != null) return `${bytesText(backup.bytes)}${limit} at last backup`
  return limit && `unknown${limit}`
}

/** The columns of backups and sizes. Each exists only if the cluster uses its feature. */
export function useBackupColumns(): { columns: Column<Volume>[], warnings: string[] } {
  const backups = useLive<VolumeBackupStatus>("/v1/volume-backups", BACKUPS_EVERY_MS).data
  const quotas = useLive<VolumeQuotaList>("/v1/volume-quotas", QUOTAS_EVERY_MS, QUOTAS_TIMEOUT_MS).data?.quotas ?? []
  const backupOf = new Map(backups?.volumes.map(one => [`${one.node}/${one.name}`, one.backup]))
  const columns: Column<Volume>[] = []
  if (backups?.repository) {
    columns.push({ title: "last backup", show: one => <LastBackup backup={backupOf.get(`${one.node}/${one.name}`)} /> })
  }
  if (quotas.length > 0 || backups?.repository) {
    columns.push({ title: "size", kind: "number", show: one =>
      sizeText(quotas.find(({ name }) => name === one.name), backupOf.get(`${one.node}/${one.name}`)) })
  }
  return { columns, warnings: backups?.warnings ?? [] }
}
