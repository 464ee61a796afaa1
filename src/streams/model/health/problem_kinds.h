#pragma once

#include "base/cluster/problem.h"

// The problems of a stream cluster, which docs/reference/problems.md describes. A subject is the ID
// of a node.

namespace stream::problem {

using Kind = cluster::ProblemKind;
using enum cluster::Severity;

// clang-format off
inline constexpr Kind kNodeUnresponsive{"node-unresponsive", warning,
  "check the machine of node {}, and its connection to PostgreSQL"};
inline constexpr Kind kNodeDown{"node-down", warning,
  "start the node, or run `clouduler admin remove {}` if it will not return"};
inline constexpr Kind kNodeNotReady{"node-not-ready", warning,
  "wait until node {} has replayed its write-ahead log, and otherwise read its server log"};
inline constexpr Kind kViewStale{"view-stale", unknown,
  "restore the access of node {} to the database that --meta-url names"};
inline constexpr Kind kTakeoverFailing{"takeover-failing", warning,
  "start node {} again, or make its write-ahead log readable for the other nodes"};
inline constexpr Kind kTakeoverStuck{"takeover-stuck", critical,
  "start node {} again, or run `clouduler admin failovers` on the lease holder to see the cause"};
inline constexpr Kind kMetadataFailing{"metadata-failing", critical,
  "check the database that --meta-url names on node {}"};
inline constexpr Kind kMetadataFull{"metadata-full", critical,
  "free space for the database that --meta-url names on node {}"};
inline constexpr Kind kWalFailing{"wal-failing", critical,
  "check the store that --wal, or else --storage, names on node {}"};
inline constexpr Kind kWalFull{"wal-full", critical,
  "free space in the store that --wal, or else --storage, names on node {}"};
inline constexpr Kind kObjectStoreFailing{"object-store-failing", critical,
  "check the store that --storage names on node {}, and its credentials"};
inline constexpr Kind kObjectStoreFull{"object-store-full", critical,
  "enlarge the store that --storage names on node {}, or delete or trim streams"};
inline constexpr Kind kUploadFailing{"upload-failing", warning,
  "check the object store and the metadata store of node {}"};
inline constexpr Kind kUploadBacklog{"upload-backlog", warning,
  "check the object store, or append less to node {}"};
inline constexpr Kind kLogArchiveFailing{"log-archive-failing", warning,
  "check the object store, and read the server log of node {}"};
inline constexpr Kind kLogArchiveOff{"log-archive-off", notice,
  "upgrade all nodes, and run `clouduler admin finalize-upgrade`"};
inline constexpr Kind kDataCorrupt{"data-corrupt", critical,
  "run `clouduler admin cluster` on node {} for the whole list, and restore objects with "
  "`clouduler admin repair --from REPOSITORY`"};
inline constexpr Kind kStreamsCorrupt{"streams-corrupt", critical,
  "read the server log of node {}, and run `clouduler fsck --online`"};
inline constexpr Kind kRecordsLost{"records-lost", notice,
  "run `clouduler admin cluster` for the whole list; trim a stream to remove it from the list"};
inline constexpr Kind kNoBackup{"no-backup", notice,
  "run `clouduler admin backup --to REPOSITORY --every 24h`"};
inline constexpr Kind kBackupOverdue{"backup-overdue", warning,
  "check the job that runs `clouduler admin backup`"};
inline constexpr Kind kBackupFailing{"backup-failing", warning,
  "correct that cause; the log of `clouduler admin backup` has the details"};
inline constexpr Kind kCertificateExpiring{"certificate-expiring", warning,
  "replace the files of --tls-cert and --tls-key on node {}, which reloads them"};
inline constexpr Kind kCertificateExpired{"certificate-expired", critical,
  kCertificateExpiring.remedy};
inline constexpr Kind kClockJumped{"clock-jumped", warning,
  "correct the clock of node {}, or run `clouduler admin believe-clock` there if it is right"};
inline constexpr Kind kClocksDiffer{"clocks-differ", warning,
  "synchronize the clocks of all nodes, for example with NTP"};
inline constexpr Kind kRetentionPaused{"retention-paused", notice,
  "restart node {} without --pause-retention"};
inline constexpr Kind kTimeoutsDiffer{"timeouts-differ", warning,
  "restart the nodes with the same timeouts"};
inline constexpr Kind kDrainPaused{"drain-paused", warning,
  "remove that cause, and the drain of node {} continues"};
inline constexpr Kind kNoResponse{"no-response", unknown,
  "check that --admin-endpoint lists the admin listener of node {}, and that it is reachable"};
inline constexpr Kind kClusterUnreachable{"cluster-unreachable", critical,
  "check that the stream nodes run, and that their admin listeners are reachable"};
// clang-format on

}  // namespace stream::problem
