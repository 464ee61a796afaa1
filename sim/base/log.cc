#include "sim/base/log.h"

#include <fmt/format.h>

#include <memory>
#include <utility>

#include "base/core/encoding/crc64.h"

namespace sim {

using core::Errc;
using core::fail;
using ports::Task;

namespace {

std::unexpected<core::Error> rolled_back(const ports::LogEntry& seen) {
  return fail(Errc::corrupt,
              fmt::format("the simulated log no longer has entry {}", core::raw(seen.index)));
}

std::unexpected<core::Error> other_server() {
  return fail(Errc::unavailable, "the simulated log is on a different server");
}

}  // namespace

struct SimLog::Connection {
  /// Connects to `current`. Returns true if the previous request went to a different server.
  bool finds_change(std::uint64_t current) {
    const std::uint64_t previous = std::exchange(server, current);
    if (previous == 0 || previous == current) return false;
    ++server_changes;
    return true;
  }

  // The newest entry that this node has seen, without its payload. As with PostgreSQL, reads and
  // appends fail with `corrupt` once the log has lost it.
  ports::LogEntry seen{};
  std::uint64_t server = 0;  // Zero before the first request.
  std::uint64_t server_changes = 0;
};

const ports::LogEntry* SimLogStore::find(core::Index index) const {
  const std::uint64_t number = core::raw(index);
  return number > truncated_ && index <= last() ? &entries_[number - truncated_ - 1] : nullptr;
}

core::Index SimLogStore::append(const std::vector<std::string>& batch) {
  const core::Index first = next(last());
  for (const std::string& payload : batch) {
    checksum_ = core::extend_crc64(checksum_, payload);
    entries_.push_back({next(last()), payload, checksum_});
    on_entry(entries_.back());
  }
  for (SimLog* link : links_) link->appended_.notify_all();
  return first;
}

std::vector<std::string> SimLogStore::lose_last(std::size_t count, bool changes_server) {
  const core::Index kept = snapshot_ ? snapshot_->index : core::Index{0};
  std::vector<std::string> lost;
  while (lost.size() < count && last() > kept) {
    lost.insert(lost.begin(), std::move(entries_.back().payload));
    entries_.pop_back();
  }
  checksum_ = snapshot_ ? snapshot_->checksum : 0;
  if (!entries_.empty()) checksum_ = entries_.back().checksum;
  if (changes_server) ++server_;
  for (SimLog* link : links_) link->appended_.notify_all();
  return lost;
}

void SimLogStore::drop() {
  truncated_ = 0;
  entries_.clear();
  checksum_ = 0;
  snapshot_.reset();
  change_server();
}

void SimLogStore::change_server() {
  ++server_;
  for (SimLog* link : links_) link->appended_.notify_all();
}

bool SimLogStore::replace(ports::LogSnapshot snapshot) {
  if (last() >= snapshot.index) return false;
  truncated_ = core::raw(snapshot.index);
  entries_.clear();
  checksum_ = snapshot.checksum;
  snapshot_ = std::move(snapshot);
  on_replace(*snapshot_);
  for (SimLog* link : links_) link->appended_.notify_all();
  return true;
}

bool SimLogStore::has_lost(const ports::LogEntry& seen) const {
  const ports::LogEntry* entry = find(seen.index);
  return seen.index > last() || (entry != nullptr && entry->checksum != seen.checksum);
}

SimLog::SimLog(SimWorld& world, SimLogStore& store, asio::any_io_executor executor)
    : world_(world),
      store_(store),
      appended_(std::move(executor)),
      connection_(std::make_shared<Connection>()) {
  store_.links_.push_back(this);
}

SimLog::~SimLog() {
  std::erase(store_.links_, this);
}

SimLog::Fate SimLog::draw_fate() {
  if (faults_.is_cut || world_.random().chance(faults_.unavailable)) return Fate::refused;
  if (world_.random().chance(faults_.lost_requests)) return Fate::lost_request;
  if (world_.random().chance(faults_.lost_answers)) return Fate::lost_answer;
  if (world_.random().chance(faults_.late_requests)) return Fate::late;
  return Fate::done;
}

core::Time SimLog::draw(core::Time least, core::Time most) {
  const auto spread = static_cast<std::uint64_t>((most - least).count());
  return least + core::Time(static_cast<core::Time::rep>(world_.random().below(spread + 1)));
}

Task<core::Result<core::Index>> SimLog::append(std::vector<std::string> batch,
                                               ports::LogSpace space) {
  const Fate fate = draw_fate();
  const core::Time arrival = world_.now() + draw_latency();
  const core::Time reply = arrival + draw_latency();
  const bool is_full = faults_.is_full && space == ports::LogSpace::ordinary;
  auto answer = std::make_shared<core::Result<core::Index>>(other_server());
  if (!is_full && fate != Fate::refused && fate != Fate::lost_request) {
    const core::Time late = draw(core::Time(0), faults_.late_by);
    SimLogStore& store = store_;
    world_.at(fate == Fate::late ? reply + late : arrival,
              [&store, batch = std::move(batch), answer, connection = connection_,
               changes = server_changes()] {
                // A request that was sent to one server never reaches its successor.
                if (connection->finds_change(store.server_)) return;
                if (connection->server_changes != changes) return;
                if (store.has_lost(connection->seen)) {
                  *answer = rolled_back(connection->seen);
                  return;
                }
                *answer = store.append(batch);
                connection->seen = ports::LogEntry{store.last(), {}, store.checksum_};
              });
  }
  co_await world_.sleep_until(reply);
  if (fate == Fate::refused) co_return fail(Errc::unavailable, "the simulated log refused");
  if (is_full) co_return fail(Errc::full, "the simulated log is full");
  if (fate != Fate::done) co_return fail(Errc::unknown, "the simulated log did not answer");
  if (world_.now() < reply) co_return fail(Errc::unknown, "cancelled while under way");
  co_return *answer;
}

/// Passes the time of a request and its answer, or fails.
Task<core::Result<void>> SimLog::arrive() {
  const bool refused = faults_.is_cut || world_.random().chance(faults_.unavailable);
  co_await world_.pass(draw_latency());
  if (refused) co_return fail(Errc::unavailable, "the simulated log refused");
  if (connection_->finds_change(store_.server_)) co_return other_server();
  co_return core::Result<void>();
}

Task<core::Result<std::vector<ports::LogEntry>>> SimLog::read(core::Index after,
                                                              std::size_t limit) {
  CO_TRY_VOID(co_await arrive());
  if (store_.has_lost(connection_->seen)) co_return rolled_back(connection_->seen);
  if (core::raw(after) < store_.truncated_) {
    co_return fail(Errc::not_found, fmt::format("entry {} was truncated; the first is {}",
                                                core::raw(after) + 1, store_.truncated_ + 1));
  }
  std::vector<ports::LogEntry> entries;
  for (core::Index index = next(after); entries.size() < limit; index = next(index)) {
    const ports::LogEntry* entry = store_.find(index);
    if (entry == nullptr) break;
    entries.push_back(*entry);
  }
  if (!entries.empty() && entries.back().index > connection_->seen.index) {
    connection_->seen = ports::LogEntry{entries.back().index, {}, entries.back().checksum};
  }
  co_await world_.pass(draw_latency());
  co_return entries;
}

Task<core::Result<void>> SimLog::wait(core::Index after) {
  if (store_.last() <= after) co_await appended_.wait();
  co_return co_await arrive();
}

Task<core::Result<std::optional<ports::LogSnapshot>>> SimLog::load_snapshot() {
  CO_TRY_VOID(co_await arrive());
  co_return store_.snapshot_;
}

Task<core::Result<void>> SimLog::store_snapshot(ports::LogSnapshot snapshot) {
  CO_TRY_VOID(co_await arrive());
  if (faults_.is_full) co_return fail(Errc::full, "the simulated log is full");
  auto& stored = store_.snapshot_;
  if (!stored || stored->index < snapshot.index) stored = std::move(snapshot);
  co_return core::Result<void>();
}

Task<core::Result<void>> SimLog::truncate(core::Index upto) {
  CO_TRY_VOID(co_await arrive());
  if (!store_.snapshot_ || upto > store_.snapshot_->index) {
    co_return fail(Errc::invalid,
                   fmt::format("entry {} is beyond the stored snapshot", core::raw(upto)));
  }
  while (store_.truncated_ < core::raw(upto) && !store_.entries_.empty()) {
    store_.entries_.pop_front();
    ++store_.truncated_;
  }
  co_return core::Result<void>();
}

Task<core::Result<void>> SimLog::replace(ports::LogSnapshot snapshot) {
  CO_TRY_VOID(co_await arrive());
  if (faults_.is_full) co_return fail(Errc::full, "the simulated log is full");
  const core::Index index = snapshot.index;
  if (!store_.replace(std::move(snapshot))) {
    co_return fail(Errc::conflict,
                   fmt::format("the simulated log already reaches entry {}", core::raw(index)));
  }
  co_await world_.pass(draw_latency());
  co_return core::Result<void>();
}

std::uint64_t SimLog::server_changes() const {
  return connection_->server_changes;
}

}  // namespace sim
