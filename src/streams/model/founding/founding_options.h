#pragma once

#include <set>
#include <string>

#include "base/core/identity.h"

namespace stream {

struct FoundingOptions {
  /// Names the database of the command log, without host or credentials. A node whose database has
  /// no name writes no database marker and may always create a cluster.
  std::string database{};
  /// The database is empty at every start, so that is no sign of a loss.
  bool is_volatile = false;
  /// `--leave-behind`: these clusters do not prevent the creation of a new one.
  std::set<core::ClusterIdentity> left_behind{};
};

}  // namespace stream
