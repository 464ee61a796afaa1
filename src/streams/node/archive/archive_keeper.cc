#include "streams/node/archive/archive_keeper.h"

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "streams/engine/log/archive_store.h"

namespace drivers {

using ports::Task;

namespace {

constexpr core::Time kReserveCheckInterval = std::chrono::minutes(1);

}  // namespace

Task<void> ArchiveKeeper::run() {
  for (;;) {
    co_await ports_.timers.sleep_until(ports_.timers.now() + options_.interval);
    if (!ports_.archive.is_enabled()) continue;
    core::Result<void> done;
    const bool is_holder = ports_.is_holder();
    cluster::Attempts& upkeep = ports_.archive.upkeep;
    if (is_holder) done = co_await archive_pending();
    if (is_holder && done) done = co_await renew_snapshot();
    co_await report();
    if (is_holder && done) done = co_await prune();
    if (is_holder && done) co_await keep_reserve();
    if (is_holder && done) co_await find_damage();
    if (is_holder && done)
      done = co_await lengths_.update(ports_.proposer.view()->nodes, ports_.timers.now());
    if (!is_holder) lengths_.forget();
    co_await watch_generation();
    if (!done && !upkeep.error) {
      ports_.archive.log_line("updating the log archive failed and will be retried: " +
                              done.error().context);
    }
    upkeep.begin(ports_.timers.now());
    upkeep.end(done);
  }
}

Task<core::Result<void>> ArchiveKeeper::archive_pending() {
  LogArchive& archive = ports_.archive;
  const stream::LogTail& tail = archive.tail();
  if (tail.size() >= options_.idle_entries) {
    co_return co_await archive.archive_through(tail.last_stored());
  }
  if (archive.has_base() && tail.last_essential() == tail.archived())
    co_return core::Result<void>();
  co_return co_await archive.archive_through(tail.last_change());
}

Task<core::Result<void>> ArchiveKeeper::renew_snapshot() {
  const stream::ArchiveState known = ports_.proposer.view()->archive;
  if (ports_.archive.own_snapshot() > known.snapshot) co_return core::Result<void>();
  const core::Index base = std::max(known.begins, known.snapshot);
  const bool is_due = watch_.needs_snapshot(known) ||
                      known.segments >= options_.snapshot_segments ||
                      raw(known.upto) >= raw(base) + options_.snapshot_entries;
  if (!is_due) co_return core::Result<void>();
  co_return co_await ports_.archive.archive_snapshot();
}

Task<void> ArchiveKeeper::find_damage() {
  const auto damage = co_await watch_.step(ports_.proposer.view(), ports_.timers.now());
  if (!damage || damage->empty()) co_return;  // A later pass retries a failed request.
  ports_.archive.log_line("the log archive is damaged, so a new snapshot will be archived: " +
                          *damage);
}

/// An idle node of a surviving old primary would otherwise serve stale reads for ever.
Task<void> ArchiveKeeper::watch_generation() {
  const core::Time now = ports_.timers.now();
  // Each round of the archive that succeeds has made the same check.
  const bool has_checked = std::exchange(checks_, ports_.archive.generation_checks()) !=
                           ports_.archive.generation_checks();
  if (!generation_checked_at_ || has_checked) generation_checked_at_ = now;
  if (now - *generation_checked_at_ < options_.generation_interval) co_return;
  generation_checked_at_ = now;
  (void)co_await ports_.archive.archive_through(ports_.archive.tail().archived());
  checks_ = ports_.archive.generation_checks();
}

Task<void> ArchiveKeeper::report() {
  const stream::ArchiveState known = ports_.proposer.view()->archive;
  const stream::NoteArchived note{life_, ports_.archive.tail().archived(),
                                  ports_.archive.own_snapshot()};
  if (note.upto <= known.upto && note.snapshot <= known.snapshot) co_return;
  const stream::Command command = note;
  (void)co_await ports_.proposer.propose(command);  // The next pass retries.
}

Task<core::Result<void>> ArchiveKeeper::prune() {
  const stream::ViewPtr view = ports_.proposer.view();
  if (view->archive.snapshot == pruned_for_) co_return core::Result<void>();
  const stream::ArchiveName newest{log_identity(*view), true, view->archive.snapshot};
  CO_TRY(const auto names,
         co_await list_archive(ports_.store, stream::archive_prefix(newest.log.cluster)));
  std::vector<std::string> obsolete;
  if (std::ranges::find(names, newest) != names.end()) {
    std::vector<stream::ArchiveName> usable;
    for (const auto& name : names) {
      const bool is_replaced = name != newest && name.index <= newest.index;
      if (is_replaced && watch_.corrupt().contains(name_of(name))) {
        obsolete.push_back(name_of(name));
      } else {
        usable.push_back(name);
      }
    }
    for (const auto& name : obsolete_archive_objects(usable, newest)) {
      obsolete.push_back(name_of(name));
    }
  }
  if (!obsolete.empty()) {
    // A lagging node may reuse a deleted name. The archive must already reach beyond that node.
    CO_TRY_VOID(co_await ports_.archive.archive_through(ports_.archive.tail().last_stored()));
    CO_TRY_VOID(co_await ports_.store.remove_all(std::move(obsolete)));
  }
  pruned_for_ = newest.index;
  co_return core::Result<void>();
}

Task<void> ArchiveKeeper::keep_reserve() {
  const bool is_store_usable =
      ports_.archive.tail().archived() != core::Index{} && !ports_.archive.is_store_full();
  if (options_.reserve_bytes == 0 || !is_store_usable) co_return;
  if (!ports_.archive.request_carry) co_return;  // The node needs the free space to open its WAL.
  if (ports_.timers.now() < next_reserve_check_) co_return;
  next_reserve_check_ = ports_.timers.now() + kReserveCheckInterval;
  const core::ClusterIdentity cluster = ports_.proposer.view()->nodes.cluster.identity;
  std::vector<std::string> names{deletion_reserve_name(cluster),
                                 stream::archive_reserve_name(cluster)};
  for (std::string& name : names) {
    const auto found = co_await ports_.store.head(name);
    if (found || found.error().code != core::Errc::not_found) continue;
    // The round verifies that the store is this cluster's, and pending entries get the space first.
    const auto verified =
        co_await ports_.archive.archive_through(ports_.archive.tail().last_change());
    if (!verified) co_return;
    std::vector<core::Bytes> content;
    content.emplace_back(std::string(options_.reserve_bytes, '\0'));
    const auto stored = co_await ports_.store.put_if_absent(std::move(name), std::move(content));
    if (!stored) co_return;
  }
}

}  // namespace drivers
