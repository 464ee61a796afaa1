#include "containers/adapters/raft/applied_log.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "base/core/encoding/codec.h"
#include "base/core/encoding/crc64.h"
#include "containers/adapters/raft/raft_options.h"

namespace adapters {
namespace {

using core::Errc;

constexpr char kAppliedVersion = 1;

/// As stored in raft's snapshots. Checksums are computed again from the payloads.
struct Stored {
  std::uint64_t truncated = 0;
  std::uint64_t base_checksum = 0;
  std::vector<std::string> payloads;
  std::optional<ports::LogSnapshot> snapshot;
};

}  // namespace

void AppliedLog::begin_after(ports::LogSnapshot snapshot) {
  const std::lock_guard lock(mutex_);
  truncated_ = core::raw(snapshot.index);
  base_checksum_ = snapshot.checksum;
  snapshot_ = std::move(snapshot);
}

core::Index AppliedLog::apply(std::vector<std::string> batch) {
  const std::lock_guard lock(mutex_);
  const core::Index first{truncated_ + entries_.size() + 1};
  for (std::string& payload : batch) {
    const std::uint64_t before = entries_.empty() ? base_checksum_ : entries_.back().checksum;
    const std::uint64_t checksum = core::extend_crc64(before, payload);
    bytes_ += payload.size();
    entries_.push_back(
        {core::Index{truncated_ + entries_.size() + 1}, std::move(payload), checksum});
  }
  drop_truncated();
  return first;
}

core::Index AppliedLog::last() const {
  const std::lock_guard lock(mutex_);
  return core::Index{truncated_ + entries_.size()};
}

core::Result<std::vector<ports::LogEntry>> AppliedLog::read(core::Index after,
                                                            std::size_t limit) const {
  const std::lock_guard lock(mutex_);
  if (core::raw(after) < truncated_) {
    return core::fail(Errc::not_found, fmt::format("entry {} was truncated; the first is {}",
                                                   core::raw(after) + 1, truncated_ + 1));
  }
  const std::uint64_t skipped =
      std::min<std::uint64_t>(core::raw(after) - truncated_, entries_.size());
  const auto begin = entries_.begin() + static_cast<std::ptrdiff_t>(skipped);
  const std::size_t count = std::min<std::size_t>(limit, entries_.size() - skipped);
  return std::vector<ports::LogEntry>(begin, begin + static_cast<std::ptrdiff_t>(count));
}

std::optional<ports::LogSnapshot> AppliedLog::snapshot() const {
  const std::lock_guard lock(mutex_);
  return snapshot_;
}

core::Index AppliedLog::snapshot_index() const {
  const std::lock_guard lock(mutex_);
  return snapshot_ ? snapshot_->index : core::Index{0};
}

void AppliedLog::keep_snapshot(ports::LogSnapshot snapshot) {
  const std::lock_guard lock(mutex_);
  if (snapshot_ && snapshot_->index >= snapshot.index) return;
  snapshot_ = std::move(snapshot);
  drop_truncated();
}

core::Result<void> AppliedLog::truncate(core::Index upto) {
  const std::lock_guard lock(mutex_);
  if (!snapshot_ || upto > snapshot_->index) {
    return core::fail(Errc::invalid,
                      fmt::format("entry {} is beyond the stored snapshot", core::raw(upto)));
  }
  truncate_to_ = std::max(truncate_to_, upto);
  drop_truncated();
  return {};
}

void AppliedLog::drop_truncated() {
  while (!entries_.empty()) {
    const bool is_covered = snapshot_ && truncated_ < core::raw(snapshot_->index);
    if (truncated_ >= core::raw(truncate_to_) && (!is_covered || bytes_ <= kRaftKeptBytes)) return;
    bytes_ -= entries_.front().payload.size();
    base_checksum_ = entries_.front().checksum;
    entries_.pop_front();
    ++truncated_;
  }
}

std::string AppliedLog::encode() const {
  const std::lock_guard lock(mutex_);
  // As `Stored`, without copying everything first.
  core::CborWriter out;
  out.begin_array(4);
  out.put_unsigned(truncated_);
  out.put_unsigned(base_checksum_);
  out.begin_array(entries_.size());
  for (const ports::LogEntry& entry : entries_) out.put_bytes(entry.payload);
  core::encode(out, snapshot_);
  return kAppliedVersion + std::move(out).take();
}

core::Result<void> AppliedLog::restore(std::string_view bytes) {
  if (bytes.empty() || bytes.front() != kAppliedVersion) {
    return core::fail(Errc::invalid, "the command log snapshot has an unsupported format version");
  }
  TRY(Stored stored, core::decoded<Stored>(bytes.substr(1)));
  const std::lock_guard lock(mutex_);
  truncated_ = stored.truncated;
  base_checksum_ = stored.base_checksum;
  entries_.clear();
  bytes_ = 0;
  std::uint64_t checksum = base_checksum_;
  for (std::string& payload : stored.payloads) {
    checksum = core::extend_crc64(checksum, payload);
    bytes_ += payload.size();
    entries_.push_back(
        {core::Index{truncated_ + entries_.size() + 1}, std::move(payload), checksum});
  }
  const bool is_newer =
      stored.snapshot && (!snapshot_ || snapshot_->index < stored.snapshot->index);
  if (is_newer) snapshot_ = std::move(stored.snapshot);
  drop_truncated();
  return {};
}

}  // namespace adapters
