#pragma once

#include <cstdint>
#include <set>

#include "streams/model/recover/recovery_plan.h"

namespace stream {

struct NewGeneration {
  std::uint64_t number = 0;  // Above that of the view.
  core::WallMs now_ms = 0;
  std::set<core::NodeId> nodes{};  // Those that the names of WALs and objects show.
  bool has_losses = false;         // Also those that the plan does not list.
};

/// The first state of a new generation: all nodes are fenced, and every counter is beyond any value
/// that a lost entry can have assigned. Ordinary starts and takeovers then replay the WALs.
View recover_view(View view, const RecoveryPlan& plan, const NewGeneration& generation);

}  // namespace stream
