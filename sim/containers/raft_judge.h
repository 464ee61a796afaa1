#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <utility>

#include "base/core/ids.h"
#include "base/ports/command_log.h"
#include "containers/ports/consensus.h"

namespace sim {

/// What the members of raft groups must agree on, from what each of them believes by itself. Each
/// generation of a cluster is a group of its own.
class RaftJudge {
 public:
  void see_committed(std::uint64_t generation, core::NodeId node, const ports::LogEntry& entry);
  void see_leader(std::uint64_t generation, core::NodeId node, std::uint64_t term);
  /// A member got a snapshot instead of entries.
  void see_installation() { installations_ += 1; }

  /// The first thing that went wrong; empty: nothing.
  const std::string& breach() const { return breach_; }
  std::uint64_t elections() const { return leaders_.size(); }
  std::uint64_t installations() const { return installations_; }

 private:
  // By generation, and index or term: what was seen first.
  std::map<std::pair<std::uint64_t, core::Index>, std::uint64_t> checksums_;
  std::map<std::pair<std::uint64_t, std::uint64_t>, core::NodeId> leaders_;
  std::uint64_t installations_ = 0;
  std::string breach_;
};

/// For people.
std::string describe(const ports::Standing& standing);

}  // namespace sim
