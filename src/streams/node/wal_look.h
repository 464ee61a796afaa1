#pragma once

#include <string>

#include "base/cluster/nodes.h"
#include "streams/ports/wal.h"

namespace drivers {

/// What there is of a write-ahead log that the command log counts on.
struct WalLook {
  enum class State {
    whole,   // All that is in it can be read.
    broken,  // It is missing, or part of it is.
    in_use,  // Another process has the directory.
    unseen,  // Nobody can say now: its place does not answer, or another build wrote it.
  };
  State state = State::unseen;
  std::string why{};  // Unless it is whole.
};

/// Reads all of it, in the place that `wals` opened for who only looks, and changes nothing.
ports::Task<WalLook> look_at_wal(ports::WalStore& wals, core::ClusterIdentity cluster,
                                 cluster::LifeRow row);

}  // namespace drivers
