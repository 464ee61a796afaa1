#include "streams/node/rollback/recording_log.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "base/core/encoding/crc64.h"
#include "base/log/entry.h"
#include "base/ports/concurrency.h"
#include "streams/model/archive/log_tail.h"
#include "streams/model/state/command.h"

namespace drivers {
namespace {

using core::Errc;
using ports::Task;
using Entries = std::vector<ports::LogEntry>;

// The node delays its exit for at most this long to store the marker.
constexpr core::Time kMarkerTimeout = std::chrono::seconds(10);
constexpr core::Time kMarkerRetry = std::chrono::milliseconds(100);

// No heartbeat or fence is this large, so larger entries need not be decoded.
constexpr std::size_t kMaxLivenessBytes = 256;

/// Whether the entry can be lost without harm. The use of a stream cannot: the stream would expire
/// too early.
bool is_expendable(const std::string& payload) {
  if (stream::role_of_entry(payload) != stream::EntryRole::idle) return false;
  const auto command = cmdlog::decode_entry<stream::Command>(cmdlog::Service::stream, payload);
  if (!command) return false;
  const auto* touch = std::get_if<stream::TouchStreams>(&*command);
  return touch == nullptr || touch->streams.empty();
}

bool is_heartbeat_or_fence(const std::string& payload) {
  if (payload.size() > kMaxLivenessBytes) return false;
  const auto command = cmdlog::decode_entry<stream::Command>(cmdlog::Service::stream, payload);
  return command && (std::holds_alternative<cluster::Heartbeat>(*command) ||
                     std::holds_alternative<cluster::FenceNode>(*command) ||
                     std::holds_alternative<cluster::FenceSelf>(*command));
}

std::unexpected<core::Error> server_unchecked() {
  return core::fail(Errc::unavailable,
                    "the command log's server has changed, and this node is still comparing the "
                    "log with the stores; retry later");
}

}  // namespace

RecordingLog::RecordingLog(ports::CommandLog& log, ports::ObjectStore& store, ports::Timers& timers,
                           core::NodeId node, Hooks hooks)
    : log_(log), store_(store), timers_(timers), node_(node), hooks_(std::move(hooks)) {}

Task<core::Result<core::Index>> RecordingLog::append(std::vector<std::string> batch,
                                                     ports::LogSpace space) {
  core::Result<core::Index> first = core::Index{0};
  if (!failure_) first = co_await append_if_allowed(batch, space);
  if (!failure_ && !first && first.error().code == Errc::corrupt) failure_ = first.error();
  if (failure_) {
    co_await record_failure();
    co_return std::unexpected(*failure_);
  }
  if (!first) co_return first;
  core::Index index = *first;
  for (std::string& payload : batch) {
    own_.emplace(index, std::move(payload));
    index = next(index);
  }
  advance_over_own();
  co_return first;
}

/// A heartbeat that discovers the new server is sent again at once, because it ends the other
/// nodes' scans of this node's WAL.
Task<core::Result<core::Index>> RecordingLog::append_if_allowed(
    const std::vector<std::string>& batch, ports::LogSpace space) {
  const auto is_allowed = [&] {
    return hooks_.is_server_checked() || std::ranges::all_of(batch, is_heartbeat_or_fence);
  };
  if (!is_allowed()) co_return server_unchecked();
  const std::uint64_t changes = log_.server_changes();
  auto first = co_await log_.append(batch, space);
  if (log_.server_changes() == changes || !is_allowed()) co_return first;
  if (first || first.error().code != Errc::unavailable) co_return first;
  co_return co_await log_.append(batch, space);
}

Task<core::Result<Entries>> RecordingLog::read(core::Index after, std::size_t limit) {
  auto entries = co_await log_.read(after, limit);
  if (!entries) (void)hooks_.is_server_checked();  // Starts the check if the server has changed.
  if (!failure_ && !entries && entries.error().code == Errc::corrupt) failure_ = entries.error();
  if (!failure_ && entries) {
    if (auto followed = follow(*entries); !followed) failure_ = std::move(followed).error();
  }
  if (!failure_) co_return entries;
  co_await record_failure();
  co_return std::unexpected(*failure_);
}

Task<core::Result<std::optional<ports::LogSnapshot>>> RecordingLog::load_snapshot() {
  auto snapshot = co_await log_.load_snapshot();
  if (!failure_ && snapshot && *snapshot && (*snapshot)->index > end_.index) {
    end_ = last_change_ = LogPosition{(*snapshot)->index, (*snapshot)->checksum};
    advance_over_own();
  }
  co_return snapshot;
}

Task<core::Result<void>> RecordingLog::store_snapshot(ports::LogSnapshot snapshot) {
  // A snapshot of the lost entries must not be mixed into the log that lacks them.
  if (failure_) co_return std::unexpected(*failure_);
  if (!hooks_.is_server_checked()) co_return server_unchecked();
  co_return co_await log_.store_snapshot(std::move(snapshot));
}

Task<core::Result<void>> RecordingLog::truncate(core::Index upto) {
  if (failure_) co_return std::unexpected(*failure_);
  co_return co_await log_.truncate(upto);
}

void RecordingLog::advance(const std::string& payload, std::uint64_t checksum) {
  end_ = LogPosition{next(end_.index), checksum};
  if (!is_expendable(payload)) last_change_ = end_;
}

void RecordingLog::advance_over_own() {
  while (!own_.empty() && own_.begin()->first <= next(end_.index)) {
    const auto& [index, payload] = *own_.begin();
    if (index > end_.index) advance(payload, core::extend_crc64(end_.checksum, payload));
    own_.erase(own_.begin());
  }
}

/// corrupt: the entries continue a different history than the one that was seen.
core::Result<void> RecordingLog::follow(const Entries& entries) {
  for (const ports::LogEntry& entry : entries) {
    if (entry.index != next(end_.index)) continue;  // Seen before, or a gap for the proposer.
    const std::uint64_t expected = core::extend_crc64(end_.checksum, entry.payload);
    if (expected != entry.checksum) {
      return core::fail(
          Errc::corrupt,
          fmt::format("the command log has diverged: its running checksum at entry {} is {:016x}, "
                      "but the entries that this node applied give {:016x}. If the nodes refuse to "
                      "start again, restore the newest database or run `clouduler admin recover`",
                      raw(entry.index), entry.checksum, expected));
    }
    advance(entry.payload, expected);
  }
  advance_over_own();
  return {};
}

/// Returns once the marker is stored or the time for that is up. Concurrent callers all try,
/// because any one of them may be cancelled.
Task<void> RecordingLog::record_failure() {
  const core::ClusterIdentity cluster = hooks_.cluster();
  if (is_marker_settled_ || !cluster.is_known()) co_return;
  if (!marker_deadline_) marker_deadline_ = timers_.now() + kMarkerTimeout;
  const std::string name = rollback_marker_name(cluster, last_change_);
  const auto ended = co_await ports::first_of(put_marker(name, failure_->context),
                                              timers_.sleep_until(*marker_deadline_));
  const bool is_stored = ended.index() == 0;
  if (!is_stored && timers_.now() < *marker_deadline_) co_return;  // This caller was cancelled.
  if (!std::exchange(is_marker_settled_, true) && !is_stored) {
    hooks_.log_line(
        fmt::format("could not store the rollback marker {}: do not start any node before the "
                    "command log has entry {} again, or `clouduler admin recover` has rebuilt it",
                    name, raw(last_change_.index)));
  }
}

/// Retries until the marker exists.
Task<void> RecordingLog::put_marker(std::string name, std::string why) {
  std::vector<core::Bytes> content;
  content.emplace_back(fmt::format("node {} stopped: {}\n", raw(node_), why));
  for (;;) {
    const auto put = co_await store_.put_if_absent(name, content);
    if (put || put.error().code == Errc::conflict) co_return;
    co_await timers_.sleep_until(timers_.now() + kMarkerRetry);
  }
}

}  // namespace drivers
