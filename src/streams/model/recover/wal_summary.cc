#include "streams/model/recover/wal_summary.h"

#include <fmt/format.h>

#include <algorithm>
#include <iterator>
#include <utility>

namespace stream {
namespace {

void add_to_runs(std::vector<WalRun>& runs, const WalRun& run) {
  const bool continues = !runs.empty() && runs.back().epoch == run.epoch &&
                         runs.back().end == run.base && runs.back().is_intact == run.is_intact;
  if (continues) {
    runs.back().end = run.end;
  } else {
    runs.push_back(run);
  }
}

/// A WAL has one writer and therefore one history, so adjacent segments can be joined.
void add_carried(WalSummary& wal, LogSegment segment) {
  if (!wal.carried.empty()) {
    LogSegment& last = wal.carried.back().segment;
    if (last.log == segment.log && last.end() == segment.after) {
      std::ranges::move(segment.entries, std::back_inserter(last.entries));
      return;
    }
  }
  wal.carried.push_back({EntrySource::wal, describe_wal(wal), std::move(segment), wal.life});
}

}  // namespace

core::Result<void> WalSummary::add_record(const core::Bytes& payload,
                                          const std::string& record_damage) {
  records += 1;
  const auto note_damage = [&](const core::Error& error) {
    if (damage.empty()) damage = record_damage.empty() ? error.context : record_damage;
  };
  const auto batch = parse_wal_batch(payload, !record_damage.empty());
  if (!batch && batch.error().code == core::Errc::invalid) return std::unexpected(batch.error());
  if (!batch) {
    note_damage(batch.error());
    return {};
  }
  for (const ParsedWalEntry& parsed : batch->entries) {
    const WalEntry& entry = parsed.entry;
    add_to_runs(streams[entry.stream], {entry.epoch, entry.base, entry.end, is_intact(parsed)});
  }
  if (!batch->log_segment) return {};
  auto segment = decode_segment(batch->log_segment->view());
  if (segment) {
    add_carried(*this, std::move(*segment));
  } else {
    note_damage(segment.error());
  }
  return {};
}

bool is_intact(const ParsedWalEntry& parsed) {
  return parsed.intact && check_entry(parsed.entry).has_value();
}

std::string describe_wal(const WalSummary& wal) {
  return fmt::format("the write-ahead log of node {} epoch {} in {}", raw(wal.life.node),
                     raw(wal.life.epoch), wal.place.url);
}

}  // namespace stream
