#include "streams/model/plan/read_plan.h"

#include <algorithm>

#include "streams/model/plan/time_plan.h"

namespace stream {
namespace {

// Further readers would get windows of a few kilobytes.
constexpr std::size_t kMaxSequentialReaders = 16'384;
constexpr std::uint64_t kWindowGrowth = 4;
constexpr std::uint64_t kRefillsPerWindow = 4;

}  // namespace

ReadPlan plan_read(const View& view, core::StreamId id, core::Offset from, core::Offset until,
                   std::uint64_t max_bytes) {
  ReadPlan plan;
  while (from < until && plan.bytes < max_bytes && plan.ranges.size() < kMaxPlannedRanges) {
    const std::optional<StoredRun> run = stored_run_at(view, id, from);
    if (!run || run->extent.is_lost()) break;
    const double record_bytes = static_cast<double>(run->extent.bytes) /
                                static_cast<double>(run->extent.end - run->extent.base);
    const core::Offset present = std::min(run->end, until) - from;
    const double fitting = static_cast<double>(max_bytes - plan.bytes) / record_bytes;
    const core::Offset records =
        fitting >= static_cast<double>(present) ? present : static_cast<core::Offset>(fitting) + 1;
    plan.ranges.push_back({run->holder, run->extent, from, from + records});
    plan.bytes += static_cast<std::uint64_t>(static_cast<double>(records) * record_bytes) + 1;
    from += records;
  }
  return plan;
}

std::uint64_t ReadAhead::note(const Read& read, core::Time now) {
  Reader reader;
  // A Kafka client may continue before the end of the last read, which was cut to its limit.
  const auto last = readers_.lower_bound({read.stream, read.from});
  const bool is_known =
      last != readers_.end() && last->first.first == read.stream && last->second.from <= read.from;
  if (is_known) reader = readers_.extract(last).mapped();
  if (!read.has_more || readers_.size() >= kMaxSequentialReaders) return 0;
  const bool has_advanced = is_known && reader.from < read.from;
  if (!is_known || has_advanced) {
    reader.window = std::min(
        {reader.window + kWindowGrowth * read.bytes, max_window_, budget_ / (readers_.size() + 1)});
    reader.ahead -= std::min(reader.ahead, read.bytes);
  }
  const bool refills =
      has_advanced && reader.ahead + reader.window / kRefillsPerWindow <= reader.window;
  if (refills) reader.ahead = reader.window;
  reader.from = read.from;
  reader.read_at = now;
  readers_[{read.stream, read.next}] = reader;
  return refills ? reader.window : 0;
}

void ReadAhead::forget_before(core::Time time) {
  std::erase_if(readers_, [time](const auto& reader) { return reader.second.read_at < time; });
}

}  // namespace stream
