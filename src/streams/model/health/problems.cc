#include "streams/model/health/problems.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <cstdlib>
#include <initializer_list>
#include <utility>

#include "base/cluster/certificate_expiry.h"
#include "base/core/encoding/duration.h"
#include "base/core/encoding/size_unit.h"
#include "streams/model/backup/backup_rules.h"
#include "streams/model/balance/node_status.h"
#include "streams/model/features.h"
#include "streams/model/health/problem_kinds.h"

namespace stream {
namespace {

// A healthy node can miss one heartbeat, and two if its own are out of step.
constexpr int kMaxMissedHeartbeats = 3;
// A store can be slow for a moment, and a retry hides a single failure.
constexpr core::Time kWalProblemDelay = std::chrono::seconds(5);
constexpr core::Time kStoreProblemDelay = std::chrono::seconds(10);
constexpr core::Time kUploadProblemDelay = std::chrono::seconds(30);
// Heartbeats still fit into a full metadata store, so only a refused command shows that it is full.
constexpr core::Time kMetadataFullHold = std::chrono::minutes(5);
constexpr core::WallMs kHourMs = core::WallMs{3'600} * 1'000;

std::string time_span_text(core::Time time) {
  return core::rounded_duration_text(core::ms_of(time));
}

bool is_view_stale(const NodeEvidence& seen) {
  return seen.now - seen.heartbeat_at > kMaxMissedHeartbeats * seen.heartbeat_interval;
}

core::Time unresponsive_for(const NodeEvidence& seen, core::NodeId node) {
  const auto missed = seen.missed_heartbeats.find(node);
  if (missed == seen.missed_heartbeats.end() || missed->second < kMaxMissedHeartbeats) return {};
  return static_cast<std::int64_t>(missed->second) * seen.heartbeat_interval;
}

/// The cluster knows no schedule, so this is twice the median interval of the recent backups. The
/// lower limits allow for daily backups, and for weekly ones after the first.
core::WallMs max_backup_age_ms(const std::vector<CompletedBackup>& backups) {
  std::vector<core::WallMs> gaps;
  for (std::size_t i = 1; i < backups.size(); ++i) {
    gaps.push_back(backups[i].began_ms - backups[i - 1].began_ms);
  }
  if (gaps.empty()) return kHourMs * 24 * 8;
  std::ranges::sort(gaps);
  return 2 * std::clamp(gaps[gaps.size() / 2], kHourMs * 24, kHourMs * 24 * 365);
}

class ProblemSearch {
 public:
  ProblemSearch(const View& view, const NodeEvidence& seen) : view_(view), seen_(seen) {}

  /// The order is that of the fields `warnings` and `damage`.
  cluster::Problems run() && {
    found_ = balance_problems(view_);
    check_clock();
    for (const auto& [life, failure] : seen_.takeover_failures) {
      if (view_.nodes.find(life) == nullptr) continue;
      add(problem::kTakeoverFailing, life.node,
          fmt::format("node {} at epoch {} is not recovered yet: {}", raw(life.node),
                      raw(life.epoch), failure));
    }
    for (const std::string& line : seen_.damage) add(problem::kDataCorrupt, seen_.self, line);
    for (const std::string& line : seen_.losses) add(problem::kRecordsLost, {}, line);
    check_metadata();
    check_wal();
    check_object_store();
    check_backups();
    check_certificate();
    for (const auto& [id, row] : view_.nodes.rows) {
      if (id != seen_.self && is_member(view_, id) && !is_view_stale(seen_)) check_node(id, row);
    }
    return std::move(found_);
  }

 private:
  void add(const problem::Kind& kind, std::optional<core::NodeId> node, std::string text) {
    cluster::add(found_, kind, node ? std::to_string(raw(*node)) : "", std::move(text));
  }

  /// `predicate` continues "node N".
  void add_about(const problem::Kind& kind, core::NodeId node, const std::string& predicate) {
    add(kind, node, fmt::format("node {} {}", raw(node), predicate));
  }

  void add_failure(const problem::Kind& kind, const char* action,
                   const std::optional<core::Error>& error) {
    add_about(kind, seen_.self,
              fmt::format("cannot {}: {}", action,
                          error ? error->context : "a request hangs or is being retried"));
  }

  void check_node(core::NodeId id, const cluster::NodeRow& row) {
    const core::Time missing = unresponsive_for(seen_, id);
    const auto balance = view_.balance.nodes.find(id);
    if (row.fenced) {
      add_about(problem::kNodeDown, id,
                row.left ? "was stopped and has not returned" : "was fenced and has not returned");
      const bool is_pending = !view_.nodes.is_recovered(id) || streams_on(view_, id) > 0;
      // By then the lease holder has handed a takeover without progress to another node.
      if (is_pending && missing >= seen_.node_timeout + 4 * seen_.lease_ttl) {
        add_about(problem::kTakeoverStuck, id,
                  fmt::format("has been down for {}, and {} streams still wait for its takeover",
                              time_span_text(missing), streams_on(view_, id)));
      }
    } else if (missing > core::Time(0)) {
      add_about(problem::kNodeUnresponsive, id,
                "has sent no heartbeat for " + time_span_text(missing));
    } else if (view_.nodes.find(core::Life{id, row.epoch}) == nullptr) {
      if (row.beats < kMaxMissedHeartbeats) return;
      add_about(problem::kNodeNotReady, id, "runs, but has no write-ahead log open");
    } else if (row.stuck_ms >= core::ms_of(wal_delay())) {
      add_about(problem::kWalFailing, id, "reports a stalled write-ahead log");
    } else if (balance != view_.balance.nodes.end() && balance->second.traffic.is_upload_failing) {
      add_about(problem::kUploadFailing, id, "reports that it cannot upload records");
    }
  }

  void check_metadata() {
    if (seen_.metadata_full_at && seen_.now - *seen_.metadata_full_at < kMetadataFullHold) {
      add_about(problem::kMetadataFull, seen_.self, "found the metadata store full");
    }
    if (!is_view_stale(seen_)) return;
    add_failure(problem::kMetadataFailing, "write to the metadata store", seen_.metadata_error);
    if (view_.nodes.rows.size() < 2) return;
    add_about(problem::kViewStale, seen_.self,
              fmt::format("has had no current status of the other nodes for {}",
                          time_span_text(seen_.now - seen_.heartbeat_at)));
  }

  core::Time wal_delay() const { return std::min(kWalProblemDelay, seen_.wal_stall_timeout); }

  void check_wal() {
    if (!seen_.wal_error && seen_.wal_stuck_for < wal_delay()) return;
    const bool is_full = seen_.wal_error && seen_.wal_error->code == core::Errc::full;
    add_failure(is_full ? problem::kWalFull : problem::kWalFailing, "write to its write-ahead log",
                seen_.wal_error);
  }

  void check_object_store() {
    const auto is_full = [](const cluster::Attempts& attempts) {
      return attempts.error && attempts.error->code == core::Errc::full;
    };
    // An upload also writes to the metadata store.
    if (is_full(seen_.store) || (is_full(seen_.uploads) && !seen_.metadata_full_at)) {
      add_about(problem::kObjectStoreFull, seen_.self, "found the object store full");
    } else if (seen_.store.have_lasted(kStoreProblemDelay, seen_.now)) {
      add_failure(problem::kObjectStoreFailing, "use the object store", seen_.store.error);
    } else if (seen_.archive.have_lasted(kUploadProblemDelay, seen_.now)) {
      add_failure(problem::kLogArchiveFailing, "update the log archive", seen_.archive.error);
    }
    if (seen_.uploads.have_lasted(kUploadProblemDelay, seen_.now)) {
      add_failure(problem::kUploadFailing, "upload records", seen_.uploads.error);
    }
    if (seen_.backlog_bytes > seen_.max_backlog_bytes / 2) {
      add_about(problem::kUploadBacklog, seen_.self,
                fmt::format("has {} to upload, and refuses appends from {} on",
                            core::size_text(seen_.backlog_bytes),
                            core::size_text(seen_.max_backlog_bytes)));
      if (seen_.backlog_bytes >= seen_.max_backlog_bytes)
        found_.back().severity = problem::critical;
    }
    if (view_.nodes.cluster.supports(feature::kLogArchive)) return;
    add(problem::kLogArchiveOff, {},
        "the cluster's format level has no log archive, so a lost command log cannot be rebuilt");
  }

  void check_backups() {
    const std::optional<core::WallMs> age_ms = backup_age_ms(view_, seen_.wall_ms);
    if (!age_ms) {
      add(problem::kNoBackup, {}, "the cluster has recorded no backup");
    } else if (*age_ms > max_backup_age_ms(view_.backups.completed)) {
      add(problem::kBackupOverdue, {},
          fmt::format("the newest complete backup is {} old",
                      core::rounded_duration_text(static_cast<std::uint64_t>(*age_ms))));
    }
  }

  void check_certificate() {
    if (!seen_.certificate_ends_ms) return;
    const std::string self = std::to_string(raw(seen_.self));
    cluster::check_certificate_expiry(
        found_, {problem::kCertificateExpiring, problem::kCertificateExpired}, self,
        "the TLS certificate of node " + self, *seen_.certificate_ends_ms - seen_.wall_ms);
  }

  void check_clock() {
    if (seen_.is_retention_paused) {
      add(problem::kRetentionPaused, seen_.self, kRetentionPausedWarning);
    }
    if (seen_.clock_jump_ms != 0) {
      add(problem::kClockJumped, seen_.self, clock_jump_warning(seen_.clock_jump_ms));
    }
    if (seen_.other_clocks.empty()) return;
    add(problem::kClocksDiffer, seen_.self, clock_disagreement_warning(seen_.other_clocks));
  }

  const View& view_;
  const NodeEvidence& seen_;
  cluster::Problems found_;
};

std::vector<std::string> texts_of_kinds(cluster::Problems problems,
                                        std::initializer_list<problem::Kind> kinds) {
  std::erase_if(problems, [&](const cluster::Problem& one) {
    return std::ranges::count(kinds, one.kind, &problem::Kind::name) == 0;
  });
  return texts_of(problems);
}

}  // namespace

cluster::Problems find_problems(const View& view, const NodeEvidence& seen) {
  return ProblemSearch(view, seen).run();
}

const char* node_state(const View& view, const NodeEvidence& seen, core::NodeId node) {
  if (node != seen.self && is_view_stale(seen)) return "unknown";
  const cluster::NodeRow& row = *view.nodes.find(node);
  if (row.fenced) return row.left ? "stopped" : "fenced";
  if (unresponsive_for(seen, node) > core::Time(0)) return "unresponsive";
  return view.balance.mode_of(node) == NodeMode::draining ? "draining" : "up";
}

std::vector<std::string> warnings_in(const cluster::Problems& problems) {
  return texts_of_kinds(problems,
                        {problem::kTimeoutsDiffer, problem::kDrainPaused, problem::kStreamsCorrupt,
                         problem::kRetentionPaused, problem::kClockJumped, problem::kClocksDiffer,
                         problem::kTakeoverFailing});
}

std::vector<std::string> damage_in(const cluster::Problems& problems) {
  return texts_of_kinds(problems, {problem::kDataCorrupt, problem::kRecordsLost});
}

std::string clock_jump_warning(core::WallMs jump_ms) {
  return fmt::format(
      "the wall clock jumped by {} {}; stream expiry ignores the new time until the clock has been "
      "stable for an hour, or until you run `clouduler admin believe-clock`",
      core::rounded_duration_text(static_cast<std::uint64_t>(std::abs(jump_ms))),
      jump_ms > 0 ? "forward" : "backward");
}

std::string clock_disagreement_warning(const std::vector<core::NodeId>& nodes) {
  std::string ids;
  for (const core::NodeId id : nodes) ids += (ids.empty() ? "" : ", ") + std::to_string(raw(id));
  return fmt::format(
      "this node's clock and the clock of node {} do not agree: no stream expires before they do, "
      "and nothing else is deleted by age",
      ids);
}

}  // namespace stream
