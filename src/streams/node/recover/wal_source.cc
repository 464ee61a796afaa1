#include "streams/node/recover/wal_source.h"

#include <fmt/format.h>

#include <algorithm>
#include <functional>
#include <optional>
#include <utility>

#include "streams/node/archive/length_recorder.h"
#include "streams/node/fsck/findings.h"
#include "streams/node/recover/generation_markers.h"
#include "streams/ports/access_refusal.h"
#include "streams/ports/wal_length.h"

namespace drivers {
namespace {

constexpr std::size_t kSummarizedBytesAtOnce = 4u << 20;

// A read fails if a node that still runs trims the WAL meanwhile.
constexpr int kWalReadTries = 5;
constexpr core::Time kWalReadPause = std::chrono::milliseconds(100);

using RecordVisitor = std::function<void(const ports::WalRecord&)>;

ports::Task<core::Result<ports::WalOrigin>> visit_local_wal(ports::WalStore& wals, core::Life life,
                                                            RecordVisitor visit) {
  CO_TRY(const auto origin, co_await wals.origin(life));
  if (!origin) co_return core::fail(core::Errc::not_found, "it does not exist");
  for (std::uint64_t from = 0;;) {
    auto records = co_await wals.replay(life, from, kSummarizedBytesAtOnce);
    if (!records && records.error().code == core::Errc::invalid && from == 0) {
      // The store is open for writing, so it is locked and the WAL's writer has ended.
      CO_TRY_VOID(co_await wals.take_over(life));
      records = co_await wals.replay(life, from, kSummarizedBytesAtOnce);
    }
    if (!records) co_return std::unexpected(records.error());
    if (records->empty()) co_return *origin;
    for (const ports::WalRecord& record : *records) visit(record);
    from = records->back().sequence + 1;
  }
}

core::Result<void> check_wal_access(const core::WalPlace& place, const core::Error& error) {
  if (!ports::is_access_refusal(error)) return {};
  return core::fail(core::Errc::unavailable,
                    fmt::format("cannot read the write-ahead logs in {}: {}. {}", place.url,
                                error.context, ports::kAccessRefusalRemedy));
}

bool seems_truncated(const stream::WalSummary& wal, const cluster::LifeRow& row) {
  return !wal.is_removed && wal.missing.empty() && wal.damage.empty() &&
         wal.read_end < row.wal_length;
}

}  // namespace

ports::Task<core::Result<void>> WalSource::read_own() {
  nodes_.insert(options_.node);
  CO_TRY(lengths_, co_await list_length_markers(ports_.store, cluster_));
  CO_TRY_VOID(co_await mark(ports_.wals));
  const core::StoreId none;
  const auto place = co_await ports_.wals.claim(cluster_, none, false);
  if (!place && ports::is_access_refusal(place.error())) co_return std::unexpected(place.error());
  if (!place && !is_damage(place.error())) co_return std::unexpected(place.error());
  if (!place) {
    warnings_.push_back("the --wal location has no write-ahead logs of this cluster: " +
                        place.error().context);
    co_return core::Result<void>();
  }
  locations_[place->store] = Location{*place, &ports_.wals};
  co_return co_await read_location(place->store);
}

ports::Task<core::Result<bool>> WalSource::read_named(cluster::Nodes nodes) {
  const std::size_t before = summaries_.size();
  std::set<core::StoreId> stale;
  for (const auto& [id, row] : nodes.rows) {
    if (!nodes_.insert(id).second) continue;
    for (const auto& [store, location] : locations_) {
      if (location.wals != nullptr && ports::as_shared(*location.wals) == nullptr) {
        stale.insert(store);
      }
    }
  }
  for (const cluster::LifeRow& row : nodes.lives) {
    if (has_summary(row.wal.store, row.life)) continue;
    if (!locations_.contains(row.wal.store)) CO_TRY_VOID(co_await open_other(row.wal));
    stale.insert(row.wal.store);
  }
  for (const core::StoreId store : stale) CO_TRY_VOID(co_await read_location(store));
  for (const cluster::LifeRow& row : nodes.lives) {
    if (has_summary(row.wal.store, row.life)) continue;
    const std::string& failure = locations_.at(row.wal.store).failure;
    stream::WalSummary summary{.life = row.life, .place = row.wal};
    summary.missing = failure.empty() ? "the location does not contain it" : failure;
    add(std::move(summary));
  }
  for (stream::WalSummary& summary : summaries_) {
    const cluster::LifeRow* row = nodes.find(summary.life);
    if (row == nullptr || row->wal.store != summary.place.store) continue;
    CO_TRY_VOID(co_await check_length(*row, summary));
  }
  co_return summaries_.size() > before;
}

/// Sets `summary.damage` if the WAL is shorter than its heartbeats recorded.
ports::Task<core::Result<void>> WalSource::check_length(cluster::LifeRow row,
                                                        stream::WalSummary& summary) {
  row.wal_length = std::max(row.wal_length, stream::marked_length(lengths_, row.life));
  if (!seems_truncated(summary, row)) co_return core::Result<void>();
  // A node that still runs may have sent the heartbeat after the first read.
  CO_TRY(const stream::WalSummary again, co_await read_wal(row.wal.store, row.life));
  if (!seems_truncated(again, row)) co_return core::Result<void>();
  auto complete = co_await ports::check_wal_length(store_of(row.wal), row, again.read_end);
  if (complete || complete.error().code != core::Errc::corrupt) co_return complete;
  summary.damage = fmt::format("it lacks its newest records: a heartbeat recorded {} WAL records",
                               row.wal_length);
  co_return core::Result<void>();
}

/// A location that is gone cannot be told from one that is unreachable, so both count as missing.
/// A location that refuses access is an error.
ports::Task<core::Result<void>> WalSource::open_other(core::WalPlace place) {
  Location& location = locations_[place.store];
  location.place = place;
  location.failure = "that location is not the one in --wal";
  if (!ports_.open_wals) co_return core::Result<void>();
  const auto opened = ports_.open_wals(place.url);
  if (!opened) {
    location.failure = opened.error().context;
    co_return check_wal_access(place, opened.error());
  }
  location.opened = *opened;
  const core::StoreId none;
  auto found = co_await location.opened->claim(cluster_, none, false);
  for (int tries = 1; !found && !is_damage(found.error()) && tries < kWalReadTries; ++tries) {
    co_await ports_.timers.sleep_until(ports_.timers.now() + kWalReadPause);
    found = co_await location.opened->claim(cluster_, none, false);
  }
  if (!found) CO_TRY_VOID(check_wal_access(place, found.error()));
  if (!found || found->store != place.store) {
    location.failure = found ? "the location now holds another store" : found.error().context;
    co_return core::Result<void>();
  }
  location.failure.clear();
  location.wals = location.opened.get();
  co_return co_await mark(*location.wals);
}

ports::Task<core::Result<void>> WalSource::mark(ports::WalStore& wals) {
  ports::SharedWalStore* shared = ports::as_shared(wals);
  if (shared == nullptr) co_return core::Result<void>();
  if (generation_ != 0) {
    CO_TRY_VOID(co_await create_generation_markers(shared->objects(), cluster_, generation_));
  }
  CO_TRY(const std::uint64_t newest,
         co_await newest_generation_marker(shared->objects(), cluster_));
  newest_marker_ = std::max(newest_marker_, newest);
  co_return core::Result<void>();
}

ports::Task<core::Result<std::vector<ports::ListedWal>>> WalSource::list(ports::WalStore& wals) {
  if (ports::SharedWalStore* shared = ports::as_shared(wals)) co_return co_await shared->list_all();
  std::vector<ports::ListedWal> listed;
  for (const core::NodeId node : nodes_) {
    CO_TRY(const auto lives, co_await wals.lives(node));
    for (const core::Life life : lives) listed.push_back({life, false});
  }
  co_return listed;
}

ports::Task<core::Result<void>> WalSource::read_location(core::StoreId id) {
  const Location& location = locations_.at(id);
  if (location.wals == nullptr) co_return core::Result<void>();
  CO_TRY(const auto listed, co_await list(*location.wals));
  for (const ports::ListedWal& wal : listed) {
    if (has_summary(id, wal.life)) continue;
    stream::WalSummary summary{.life = wal.life, .place = location.place, .is_removed = true};
    if (!wal.is_removed) {
      CO_TRY(summary, co_await read_wal(id, wal.life));
    }
    add(std::move(summary));
  }
  co_return core::Result<void>();
}

ports::Task<core::Result<stream::WalSummary>> WalSource::read_wal(core::StoreId id,
                                                                  core::Life life) {
  const Location& location = locations_.at(id);
  for (int tries = 1;; ++tries) {
    stream::WalSummary summary{.life = life, .place = location.place};
    const auto read = co_await summarize(*location.wals, summary);
    if (read) co_return summary;
    if (tries < kWalReadTries) {
      co_await ports_.timers.sleep_until(ports_.timers.now() + kWalReadPause);
      continue;
    }
    const core::Error& error = read.error();
    if (error.code != core::Errc::not_found && error.code != core::Errc::corrupt) {
      co_return core::fail(error,
                           fmt::format("cannot read {}: {}", describe_wal(summary), error.context));
    }
    const bool is_missing = error.code == core::Errc::not_found && summary.records == 0;
    (is_missing ? summary.missing : summary.damage) = error.context;
    co_return summary;
  }
}

ports::Task<core::Result<void>> WalSource::summarize(ports::WalStore& wals,
                                                     stream::WalSummary& summary) {
  if (generation_ != 0) CO_TRY_VOID(co_await wals.take_over(summary.life));
  core::Result<void> added;
  RecordVisitor visit = [&](const ports::WalRecord& record) {
    if (added) added = summary.add_record(record.payload, record.damage);
    summary.read_end = record.sequence + 1;
  };
  ports::SharedWalStore* shared = ports::as_shared(wals);
  auto visiting = shared != nullptr ? shared->scan(summary.life, std::move(visit))
                                    : visit_local_wal(wals, summary.life, std::move(visit));
  CO_TRY(const ports::WalOrigin origin, co_await std::move(visiting));
  summary.origin = origin.log_index;
  summary.origin_checksum = origin.log_checksum;
  co_return added;
}

void WalSource::add(stream::WalSummary summary) {
  known_.emplace(summary.place.store, summary.life);
  summaries_.push_back(std::move(summary));
}

}  // namespace drivers
