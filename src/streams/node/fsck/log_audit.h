#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "base/log/replica.h"
#include "base/ports/command_log.h"
#include "streams/model/state/machine.h"
#include "streams/node/fsck/findings.h"

namespace drivers {

/// Judges a command log entry by entry. Behind the first one that cannot be read the state stands
/// still, and entries are held against their checksums alone.
class LogAudit {
 public:
  /// First, or later with a newer one: what lies between was dropped by who writes the log.
  std::vector<Finding> begin_with(const ports::LogSnapshot& snapshot);
  std::vector<Finding> add(const ports::LogEntry& entry);

  /// Of the state, once all entries were added.
  std::vector<Finding> finish() const;

  /// The newest state that is known.
  stream::ViewPtr view() const { return replica_.state(); }
  core::Index last() const { return last_; }

  /// False: something is missing between view() and the end of the log.
  bool is_whole() const { return is_whole_; }

 private:
  std::string broken_checksum(const ports::LogEntry& entry);

  cmdlog::Replica<stream::Machine> replica_;
  core::Index last_{0};
  std::uint64_t stored_ = 0;    // The running checksum beside the last entry...
  std::uint64_t computed_ = 0;  // ...and what it should have been: one of the two is sound.
  bool is_whole_ = true;
};

}  // namespace drivers
