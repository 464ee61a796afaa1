#pragma once

#include <optional>
#include <vector>

#include "streams/engine/context.h"
#include "streams/model/state/rollback_audit.h"

namespace drivers {

/// Takes over the write-ahead logs of lives that are over and that the command log says are not
/// recovered (earlier ones of this node, or all of a fenced node), and finds out which records are
/// nowhere else and where they lie. Their bytes are read back when somebody wants them,
/// so a start takes the time of reading the log and no memory for it. Changes nothing in the
/// command log.
///
/// A damaged record costs the streams that have entries in it, from that entry on; they keep what
/// came before and answer with the damage. The records stay on disk.
class Recovery {
 public:
  explicit Recovery(EngineContext& context) : context_(context) {}

  /// The lives whose logs were taken over, oldest first. corrupt: a log cannot be told apart from
  /// one that lost records of any stream; the line says what is wrong and what an operator can do.
  /// Also corrupt: a WAL or an object is ahead of the command log. A takeover then calls
  /// `on_fatal`.
  ports::Task<core::Result<std::vector<core::Life>>> run();

  /// After `run`: whether the log of `life` was among them, and says that the command log knows the
  /// uses of its streams with a TTL but for a slack (UseKeeper).
  bool has_kept_to_slack(core::Life life) const { return kept_to_slack_ == life; }

  /// After `run`: the WALs that are no longer needed and could not be deleted yet.
  const std::vector<core::Life>& leftovers() const { return leftovers_; }

 private:
  ports::Task<core::Result<void>> remove_leftovers();
  ports::Task<core::Result<void>> load_uncommitted_objects(std::vector<core::Life> lives);
  ports::Task<core::Result<void>> check_carried(core::Life life);
  ports::Task<core::Result<void>> check_uncommitted_objects();
  core::Result<void> check_entries(core::Life life, const stream::ParsedWalBatch& batch);
  core::Result<void> refuse(const std::vector<stream::RollbackEvidence>& evidence);
  ports::Task<core::Result<void>> replay(cluster::LifeRow wal);
  core::Result<void> take_in(core::Life life, const ports::WalRecord& record);
  bool take_in(core::Life life, const ports::WalRecord& record, const stream::ParsedWalEntry& one);
  void damage(ActiveStream& stream, const std::string& reason);

  EngineContext& context_;
  std::optional<core::Life> kept_to_slack_;
  std::vector<core::Life> leftovers_;
  stream::RollbackAudit audit_;
};

}  // namespace drivers
