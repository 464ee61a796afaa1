#include "containers/adapters/raft/replica/raft_writer.h"

#include <algorithm>
#include <iterator>
#include <utility>

namespace adapters {
namespace {

constexpr std::size_t kMostMergedBytes = std::size_t{4} << 20;

}  // namespace

RaftWriter::RaftWriter(RaftStorage& storage, std::uint64_t durable_index, Listener listener)
    : storage_(storage), listener_(std::move(listener)), durable_index_(durable_index) {}

void RaftWriter::append(std::uint64_t first_index, std::vector<RaftEntry> entries) {
  invalidate_from(first_index);
  const std::uint64_t last_index = first_index + entries.size() - 1;
  std::size_t bytes = 0;
  for (const RaftEntry& entry : entries) bytes += entry.data.size();

  if (queue_.size() > 1) {
    Write& waiting = queue_.back();
    const bool follows =
        !waiting.snapshot && waiting.first_index + waiting.entries.size() == first_index;
    if (follows && waiting.bytes + bytes <= kMostMergedBytes) {
      std::ranges::move(entries, std::back_inserter(waiting.entries));
      waiting.bytes += bytes;
      waiting.reaches = last_index;
      return;
    }
  }
  enqueue({first_index, std::move(entries), bytes, std::nullopt, 0, last_index});
}

void RaftWriter::save_snapshot(RaftSnapshot snapshot, unsigned kept) {
  enqueue({0, {}, 0, std::move(snapshot), kept, 0});
}

void RaftWriter::install_snapshot(RaftSnapshot snapshot) {
  invalidate_from(1);
  const std::uint64_t index = snapshot.point.index;
  enqueue({0, {}, 0, std::move(snapshot), 0, index});
}

bool RaftWriter::has_snapshot() const {
  return std::ranges::any_of(queue_, [](const Write& write) { return write.snapshot.has_value(); });
}

/// Earlier writes of these indexes hold entries that have been replaced. They must not count.
void RaftWriter::invalidate_from(std::uint64_t index) {
  durable_index_ = std::min(durable_index_, index - 1);
  for (Write& write : queue_) write.reaches = std::min(write.reaches, index - 1);
}

void RaftWriter::enqueue(Write write) {
  queue_.push_back(std::move(write));
  if (queue_.size() == 1) start_next();
}

void RaftWriter::start_next() {
  Write& write = queue_.front();
  started_at_ms_ = storage_.now_ms();
  auto done = [this](const core::Result<void>& result) { finish(result); };
  if (write.snapshot) return storage_.write_snapshot(*write.snapshot, write.kept, done);
  storage_.write_entries(write.first_index, std::move(write.entries), done);
}

void RaftWriter::finish(const core::Result<void>& result) {
  if (!result) return listener_.failed(result.error());
  const Write write = std::move(queue_.front());
  queue_.pop_front();
  durable_index_ = std::max(durable_index_, write.reaches);
  if (!queue_.empty()) start_next();
  if (write.snapshot && write.kept == 0) listener_.installed(*write.snapshot);
  listener_.written();
}

}  // namespace adapters
