#include "containers/adapters/raft/replica/raft_filters.h"

#include <algorithm>
#include <utility>

namespace adapters {
namespace {

// A message ends with the entry that reaches this size.
constexpr std::size_t kMessageBytes = std::size_t{4} << 20;

}  // namespace

AppendEntries fill_append(const RaftEntries& log, std::uint64_t term, std::uint64_t committed,
                          core::NodeId to, const SendEntries& request) {
  AppendEntries append{term, request.previous_index, request.previous_term, 0, {}};
  const bool votes = log.configuration().has_vote(to);
  for (std::size_t bytes = 0; append.entries.size() < request.count && bytes < kMessageBytes;) {
    const std::uint64_t index = append.last_index() + 1;
    const RaftEntry& entry = log.at(index);
    // If only the member that loses its vote had this entry, it would have the longest log. It
    // would then neither campaign nor vote for another member.
    if (entry.kind == kRaftConfiguration && index > committed && !votes) break;
    append.entries.push_back(entry);
    bytes += entry.data.size();
  }
  // A follower on libraft 0.15 commits up to this index, whatever entries it has there.
  append.committed = std::min(committed, append.last_index());
  return append;
}

AppendEntries without_committed(const RaftEntries& log, std::uint64_t committed,
                                AppendEntries append) {
  if (append.previous_index >= committed) return append;
  // A conflict with a committed entry stays in the message, so that the member stops.
  const auto conflicts = [&log](std::uint64_t index, std::uint64_t term) {
    return log.term_at(index) != 0 && log.term_at(index) != term;
  };
  if (conflicts(append.previous_index, append.previous_term)) return append;
  const auto known =
      std::min<std::uint64_t>(committed - append.previous_index, append.entries.size());
  for (std::uint64_t i = 0; i < known; ++i) {
    if (conflicts(append.previous_index + 1 + i, append.entries[i].term)) return append;
  }
  append.entries.erase(append.entries.begin(),
                       append.entries.begin() + static_cast<std::ptrdiff_t>(known));
  append.previous_index = committed;
  append.previous_term = log.term_at(committed);
  return append;
}

std::vector<AppendEntries> split_at_configurations(AppendEntries append) {
  std::vector<RaftEntry> entries = std::exchange(append.entries, {});
  std::vector<AppendEntries> parts{std::move(append)};
  for (RaftEntry& entry : entries) {
    if (const AppendEntries& last = parts.back();
        entry.kind == kRaftConfiguration && !last.entries.empty()) {
      parts.push_back({last.term, last.last_index(), last.last_term(), last.committed, {}});
    }
    parts.back().entries.push_back(std::move(entry));
  }
  return parts;
}

std::optional<AppendResult> without_stale_rejection(AppendResult result,
                                                    std::uint64_t match_index) {
  if (result.rejected == 0) return result;
  if (result.rejected <= match_index) return std::nullopt;
  result.last_index = std::max(result.last_index, match_index);
  return result;
}

bool deserves_vote(const RaftEntries& log, RaftVote vote, core::NodeId candidate,
                   const VoteRequest& request) {
  const bool is_free = request.is_trial || request.term > vote.term || vote.voted_for == 0 ||
                       vote.voted_for == core::raw(candidate);
  const bool is_up_to_date = std::pair(request.last_term, request.last_index) >=
                             std::pair(log.last_term(), log.last_index());
  return request.term >= vote.term && is_free && is_up_to_date;
}

}  // namespace adapters
