#pragma once

#include "base/cluster/problem.h"

// Every problem of the container service. docs/reference/problems.md describes each one. Users
// alert on the names, so they stay.

namespace container::problem {

using enum cluster::Severity;
using Kind = cluster::ProblemKind;

// clang-format off
inline constexpr Kind kNoQuorum{"no-quorum", critical,
  "bring back enough voters or repair the network; if they are lost for good, see `clouduler emergency --help`"};
inline constexpr Kind kQuorumInterrupted{"quorum-interrupted", critical,
  "the containers start again by themselves; check the network between the nodes, and the voters' logs"};
inline constexpr Kind kQuorumAtRisk{"quorum-at-risk", critical,
  "bring the unreachable voters back, or remove them and add others"};
inline constexpr Kind kFewVoters{"few-voters", notice, "add or promote nodes until there are three voters"};
inline constexpr Kind kEvenVoters{"even-voters", notice, "add a voter or demote one"};
inline constexpr Kind kNodeUnreachable{"node-unreachable", critical,
  "check its machine, network and daemon; if it is gone for good, run `clouduler node rm {}`"};
inline constexpr Kind kNodeImpaired{"node-impaired", warning,
  "see `clouduler node inspect {}`, and run `clouduler doctor` on that node"};
inline constexpr Kind kNodeUnguarded{"node-unguarded", warning, kNodeImpaired.remedy};
inline constexpr Kind kNodeUnreported{"node-unreported", unknown,
  "check the network between the two nodes, and run `clouduler status` on node {}"};
inline constexpr Kind kUpgradeUnfinished{"upgrade-unfinished", notice,
  "upgrade every node, and then run `clouduler node finalize-upgrade`"};
inline constexpr Kind kClocks{"clocks-differ", warning, "correct the wrong clock"};
inline constexpr Kind kClockJumped{"clock-jumped", warning,
  "correct the clock of node {}; if it is right, the problem ends within an hour"};
inline constexpr Kind kCertificateExpiring{"certificate-expiring", warning,
  "replace the file that api.tls_cert names; for the node's own certificate, see the daemon's log"};
inline constexpr Kind kCertificateExpired{"certificate-expired", critical, kCertificateExpiring.remedy};
inline constexpr Kind kTiming{"failover-timing", notice,
  "lower the stop grace, or raise failover.node_timeout, with `clouduler settings set`"};
inline constexpr Kind kConfigIgnored{"config-ignored", notice, ""};

inline constexpr Kind kDiskFull{"disk-full", critical,
  "free some space in Docker's data directory and in the daemon's"};
inline constexpr Kind kDiskLow{"disk-low", warning, "free some space in Docker's data directory"};
inline constexpr Kind kDriveLow{"drive-low", warning, "free some space or add capacity; see `clouduler drive ls`"};
inline constexpr Kind kStorage{"storage", warning, "see `clouduler storage status`"};
inline constexpr Kind kVolumeMissing{"volume-missing", warning,
  "restore it with `clouduler volume restore`, or forget it with `clouduler volume rm`"};

inline constexpr Kind kNetworkRange{"network-range", warning,
  "choose another range with `clouduler settings set network.range`"};
inline constexpr Kind kNodeNetwork{"node-network", warning, "run `clouduler doctor` on node {}"};
inline constexpr Kind kPortBlocked{"port-blocked", warning, "stop that program or publish another port"};
inline constexpr Kind kFloatingIp{"floating-ip", warning, "change network.floating_ip"};

inline constexpr Kind kDomainDns{"domain-dns", warning,
  "make all its A and AAAA records lead to the nodes, or to their load balancer"};
inline constexpr Kind kDomainPort{"domain-port", warning,
  "open ports 80 and 443 in that machine's firewalls, or remove the address from DNS"};
inline constexpr Kind kDomainCertificate{"domain-certificate", warning,
  "remove the cause; `clouduler https status` shows when the cluster retries"};
inline constexpr Kind kAcmeClient{"acme-client", warning, "run `apt install lego` on node {}"};
inline constexpr Kind kHttpsProxy{"https-proxy", warning, "free port 8423, or space in /run, on node {}"};
inline constexpr Kind kHttpsSecret{"https-secret", warning, "remove it with `clouduler secret rm {}`"};
inline constexpr Kind kHttpsOff{"https-off", notice, "run `clouduler https enable --email ADDRESS`"};
inline constexpr Kind kAddressCommand{"address-command", warning, "run the command by hand on that node"};

inline constexpr Kind kServiceFailed{"service-failed", critical,
  "see `clouduler service ps {0}` and `clouduler service logs {0}`"};
inline constexpr Kind kServiceDegraded{"service-degraded", warning, kServiceFailed.remedy};
inline constexpr Kind kServiceStalled{"service-stalled", warning, "see `clouduler service ps {}`"};
inline constexpr Kind kServicePaused{"service-paused", warning,
  "run `docker unpause` on that node, or `clouduler service restart {}`"};
inline constexpr Kind kServiceCrashing{"service-crashing", warning, "see `clouduler service logs {}`"};
inline constexpr Kind kOutOfMemory{"out-of-memory", warning,
  "raise the service's memory limit, or free memory on its node"};
inline constexpr Kind kUpdatePaused{"update-paused", warning,
  "correct the service and deploy again, or run `clouduler stack rollback`"};
inline constexpr Kind kRolledBack{"update-rolled-back", notice, "correct the service and deploy again"};
inline constexpr Kind kStackAtRisk{"stack-at-risk", notice, ""};

inline constexpr Kind kGitBackupOff{"git-backup-off", notice,
  "set it up with `clouduler recovery-key create` and `clouduler backup set`"};
inline constexpr Kind kGitBackupFailed{"git-backup-failed", warning, "see `clouduler backup status`"};
inline constexpr Kind kVolumeBackupsOff{"volume-backups-off", notice, "run `clouduler volume backup-setup`"};
inline constexpr Kind kVolumeBackupFailed{"volume-backup-failed", warning, "see `clouduler volume backup-status`"};
inline constexpr Kind kVolumeBackupOverdue{"volume-backup-overdue", warning,
  "see `clouduler volume backup-status` and `clouduler volume jobs`"};
inline constexpr Kind kVolumeBackupIncomplete{"volume-backup-incomplete", warning,
  "`clouduler stack ps` names the remedy"};
inline constexpr Kind kVolumeBackupPaused{"volume-backup-paused", warning,
  "run `clouduler volume restore NAME`, or `clouduler volume backup-resume NAME` to back up the present data"};
inline constexpr Kind kVolumeBackupUnset{"volume-backup-unset", warning,
  "choose stop, command or none with `clouduler volume backup-method`"};
inline constexpr Kind kVolumeBackupMisdated{"volume-backup-misdated", warning, "check the nodes' clocks"};
inline constexpr Kind kVolumeBackupInside{"volume-backup-inside", warning,
  "choose one outside the cluster with `clouduler volume backup-setup`"};
inline constexpr Kind kVolumeBackupRetention{"volume-backup-retention", warning, "check the backup repository"};

inline constexpr Kind kWebhookFailing{"webhook-failing", warning,
  "check the receiver with `clouduler notify test {}`, or correct its URL"};
inline constexpr Kind kHeartbeatFailing{"heartbeat-failing", warning,
  "check the monitor, or correct its URL with `clouduler notify heartbeat`"};
inline constexpr Kind kReportMissing{"report-missing", unknown, "see `clouduler instance health {}`"};
// clang-format on

}  // namespace container::problem
