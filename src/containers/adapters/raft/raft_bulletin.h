#pragma once

#include <mutex>
#include <vector>

#include "base/core/ids.h"
#include "base/core/time.h"
#include "containers/adapters/raft/raft_member.h"
#include "containers/ports/consensus.h"

namespace adapters {

/// How a member stood after its last event: written on its thread, read on any.
class RaftBulletin {
 public:
  /// True: there is more in it than that the member is alive. Most events are heartbeats, and to
  /// wake a thread costs more than they do.
  bool publish(const RaftMember& member, core::Index committed, core::Time now);

  ports::Standing standing() const;
  std::vector<ports::Consensus::Progress> progress() const;

 private:
  mutable std::mutex mutex_;
  ports::Standing standing_;
  std::vector<ports::Consensus::Progress> progress_;
};

}  // namespace adapters
