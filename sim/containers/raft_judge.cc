#include "sim/containers/raft_judge.h"

#include <fmt/format.h>

namespace sim {

/// The running checksum stands for all entries up to this one.
void RaftJudge::see_committed(std::uint64_t generation, core::NodeId node,
                              const ports::LogEntry& entry) {
  const auto first = checksums_.try_emplace({generation, entry.index}, entry.checksum).first;
  if (first->second == entry.checksum || !breach_.empty()) return;
  breach_ = fmt::format("the log of node {} is not what was committed before, at entry {}",
                        core::raw(node), core::raw(entry.index));
}

void RaftJudge::see_leader(std::uint64_t generation, core::NodeId node, std::uint64_t term) {
  const auto first = leaders_.try_emplace({generation, term}, node).first;
  if (first->second == node || !breach_.empty()) return;
  breach_ = fmt::format("nodes {} and {} lead in term {}", core::raw(first->second),
                        core::raw(node), term);
}

std::string describe(const ports::Standing& standing) {
  std::string text = fmt::format(
      "term {}, {} entries, follows {}{}, members", standing.term, core::raw(standing.committed),
      core::raw(standing.leader.value_or(core::NodeId{})), standing.is_settled ? " (settled)" : "");
  for (const ports::Member& member : standing.members) {
    text += fmt::format(" {}{}", core::raw(member.node), member.is_voter ? "" : "-");
  }
  return text;
}

}  // namespace sim
