#pragma once

#include <cstdint>
#include <functional>
#include <string>

#include "base/cluster/attempts.h"
#include "streams/engine/log/log_carrier.h"
#include "streams/engine/log/proposer.h"
#include "streams/model/archive/log_tail.h"
#include "streams/ports/object_store.h"

namespace drivers {

/// Keeps the stores sufficient to rebuild the command log (docs/internals/recovery.md). It holds
/// the applied entries until they are archived, supplies them to the WAL, and tells callers when
/// they may acknowledge a command or delete data. Below kLogArchive every wait succeeds at once.
///
/// Create it before the proposer starts. Lives on the logic thread.
class LogArchive final : public LogCarrier {
 public:
  LogArchive(ports::asio::any_io_executor executor, Proposer& proposer, ports::ObjectStore& store,
             ports::Timers& timers, bool is_log_shared);

  /// Writes to the archive whenever a caller waits. Returns only if the node must stop, because the
  /// archive is ahead of the log (corrupt) or a recovery has started a new generation (fenced).
  ports::Task<core::Error> run();

  /// Waits until the WAL or the archive has every applied entry that a response may depend on.
  ///
  /// unknown: neither has confirmed them within `timeout`, or both have failed.
  ports::Task<core::Result<void>> make_durable(core::Time timeout);

  /// The same with a short timeout, for requests that must succeed without the stores.
  ports::Task<void> try_make_durable();

  /// Archives every applied change, and then checks that no recovery has started. Decide what to
  /// delete first, call this, and delete only if it succeeds.
  ports::Task<core::Result<void>> before_deleting();

  /// The same for objects that the log has doomed. It also succeeds if the store is full, unless an
  /// unarchived merge may have doomed them: the others hold only deleted or uncommitted records.
  ports::Task<core::Result<void>> before_deleting_doomed();

  /// Archives the entries up to `index`.
  ports::Task<core::Result<void>> archive_through(core::Index index);

  /// Archives the entries up to the current view, and then that view as a snapshot.
  ports::Task<core::Result<void>> archive_snapshot();

  bool is_enabled() const { return is_enabled_; }
  /// Whether the archive has a state that its entries continue.
  bool has_base() const;
  const stream::LogTail& tail() const { return tail_; }
  /// The newest snapshot that this process has archived.
  core::Index own_snapshot() const { return own_snapshot_; }
  /// How often a round has found that no recovery has started.
  std::uint64_t generation_checks() const { return generation_checks_; }
  std::uint64_t failures() const { return failures_; }
  const cluster::Attempts& rounds() const { return rounds_; }
  /// Whether the last write found the store full.
  bool is_store_full() const { return !result_ && result_.error().code == core::Errc::full; }

  /// The passes of ArchiveKeeper.
  cluster::Attempts upkeep;
  /// Asks the WAL to carry entries. Unset while the node has no WAL.
  std::function<void()> request_carry;
  std::function<void(const std::string&)> log_line = [](const std::string&) {};

  bool has_entries_after(core::Index carried) const override;
  stream::LogSegment entries_after(core::Index carried) const override;
  void on_carried(core::Index index) override;
  void on_carry_failed() override;

 private:
  void on_entry(const Proposer::AppliedEntry& entry);
  void on_view(const stream::View& view);
  bool is_durable(core::Index index) const;
  std::uint64_t request_round(core::Index index);
  ports::Task<bool> wait_for_change(core::Time deadline);
  ports::Task<core::Result<void>> run_round();
  ports::Task<core::Result<void>> write_view(stream::ViewPtr view, std::uint64_t checksum);
  ports::Task<core::Result<void>> check_store();
  ports::Task<core::Result<core::Index>> write_after(core::Index after, core::Index upto);
  ports::Task<core::Result<core::Index>> adopt_segment(stream::ArchiveName name);

  Proposer& proposer_;
  ports::ObjectStore& store_;
  ports::Timers& timers_;
  stream::LogTail tail_;
  stream::LogIdentity log_;
  bool is_enabled_ = false;
  bool is_store_checked_ = false;
  core::Index wanted_{};   // The next round archives up to here.
  core::Index carried_{};  // This node's WAL has the unarchived entries up to here.
  core::Index own_snapshot_{};
  std::uint64_t carry_failures_ = 0;
  std::uint64_t failures_ = 0;
  std::uint64_t generation_checks_ = 0;
  std::uint64_t rounds_requested_ = 0;
  std::uint64_t rounds_begun_ = 0;
  std::uint64_t rounds_done_ = 0;
  core::Result<void> result_;  // Of the last round.
  cluster::Attempts rounds_;
  ports::Signal requested_;
  ports::Signal changed_;
};

}  // namespace drivers
