#include "sim/containers/memory_disk.h"

#include <algorithm>
#include <utility>

#include "base/core/check.h"

namespace sim {

using adapters::RaftEntry;
using adapters::RaftServer;

MemoryDisk::MemoryDisk(std::function<std::uint64_t()> now_ms, std::function<void()> busy)
    : now_ms_(std::move(now_ms)), busy_(std::move(busy)) {}

void MemoryDisk::start(unsigned /*interval_ms*/, std::function<void()> tick) {
  tick_ = std::move(tick);
}

core::Result<void> MemoryDisk::store_vote(adapters::RaftVote vote) {
  const adapters::RaftVote before = std::exchange(stored_.vote, vote);
  CHECK(vote.term > before.term || (vote.term == before.term && before.voted_for == 0));
  return {};
}

void MemoryDisk::write_entries(std::uint64_t first_index, std::vector<RaftEntry> entries,
                               Done done) {
  CHECK(!is_busy() && first_index >= stored_.first_index);
  if (first_index < next_index()) {  // A crash may come between the truncation and the entries.
    enqueue([this, first_index] { stored_.entries.resize(first_index - stored_.first_index); },
            nullptr);
  }
  const auto append = [this, first_index, entries = std::move(entries)] {
    CHECK(first_index == next_index());
    stored_.entries.insert(stored_.entries.end(), entries.begin(), entries.end());
  };
  enqueue(append, std::move(done));
}

void MemoryDisk::write_snapshot(adapters::RaftSnapshot snapshot, unsigned kept, Done done) {
  CHECK(!is_busy());
  if (kept == 0 && on_installation) on_installation();
  enqueue([this, snapshot = std::move(snapshot), kept] { put(snapshot, kept); }, std::move(done));
}

void MemoryDisk::put(adapters::RaftSnapshot snapshot, unsigned kept) {
  const std::uint64_t index = snapshot.point.index;
  if (kept == 0) {
    stored_.entries.clear();
    stored_.first_index = index + 1;
  }
  CHECK(index < next_index());
  if (stored_.first_index + kept <= index) {
    const auto dropped = static_cast<std::ptrdiff_t>(index + 1 - kept - stored_.first_index);
    stored_.entries.erase(stored_.entries.begin(), stored_.entries.begin() + dropped);
    stored_.first_index = index + 1 - kept;
  }
  stored_.snapshot = std::move(snapshot);
}

void MemoryDisk::close(std::function<void()> closed) {
  tick_ = nullptr;
  requests_.clear();
  closed();
}

void MemoryDisk::bootstrap(const std::vector<RaftServer>& members) {
  stored_.entries.push_back({1, adapters::kRaftConfiguration, adapters::encode_servers(members)});
  stored_.vote.term = 1;
}

void MemoryDisk::bootstrap_from(const std::vector<RaftServer>& members, std::string content) {
  bootstrap(members);
  stored_.snapshot = {{1, 1, {1, members}}, std::move(content)};
}

void MemoryDisk::enqueue(std::function<void()> write, Done done) {
  requests_.push_back({std::move(write), std::move(done)});
  busy_();
}

void MemoryDisk::finish_one() {
  if (requests_.empty()) return;
  const Request request = std::move(requests_.front());
  requests_.pop_front();
  if (fails && request.done) {
    fails = false;
    return request.done(core::fail(core::Errc::unavailable, "cannot write to the log (I/O error)"));
  }
  request.write();
  if (request.done) request.done({});
}

void MemoryDisk::crash(std::size_t kept) {
  for (std::size_t i = 0; i < std::min(kept, requests_.size()); ++i) requests_[i].write();
  requests_.clear();
}

std::function<void()> MemoryDisk::copy() {
  return [this, stored = stored_] { stored_ = stored; };
}

}  // namespace sim
