#include "streams/adapters/postgres/log/log_end.h"

#include "base/core/encoding/crc64.h"

namespace adapters {

LogDraft draft_behind(LogEnd after, const std::vector<std::string>& batch) {
  LogDraft draft{after, {}};
  draft.entries.reserve(batch.size());
  LogEnd end = after;
  for (const std::string& payload : batch) {
    end = {next(end.last), core::extend_crc64(end.checksum, payload)};
    draft.entries.push_back({end.last, payload, end.checksum});
  }
  return draft;
}

DraftFate fate_of(const LogDraft& draft, const LogGlimpse& glimpse) {
  if (glimpse.oldest > draft.end().last) return DraftFate::unseen;
  if (glimpse.at_draft.empty()) return DraftFate::free;
  // A batch is in the log as a whole, so what is left of a truncated one tells of all of it.
  const core::Index first = draft.entries.front().index;
  for (const ports::LogEntry& entry : glimpse.at_draft) {
    if (entry != draft.entries[core::raw(entry.index) - core::raw(first)]) return DraftFate::others;
  }
  return DraftFate::ours;
}

bool was_taken_back(LogEnd known, core::Index oldest, LogEnd newest,
                    std::optional<std::uint64_t> checksum_at_known) {
  if (newest.last < known.last) return true;
  if (checksum_at_known) return *checksum_at_known != known.checksum;
  return oldest <= known.last;  // Not truncated, and yet not there.
}

}  // namespace adapters
