#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/core/result.h"
#include "containers/model/state/command.h"
#include "containers/model/state/state.h"

namespace container {

// Whether a stack survives the loss of any one node. The real scheduler decides, on copies of the
// state. A stack survives if each of its services gets a node again, and leaves no data behind.

/// Each node that runs a part of the stack costs a copy of the state and a failover.
inline constexpr std::size_t kMaxRehearsedNodes = 50;

struct Loss {
  enum class Cause : std::uint8_t { quorum, storage, data, image, placement };
  std::string node;  // Empty: the services cannot run now.
  Cause cause = Cause::placement;
  Words services = {};
  std::string reason = {};
  std::string remedy = {};
};

const char* name_of(Loss::Cause cause);

struct Survival {
  std::optional<bool> survives;  // None: the stack runs on more than kMaxRehearsedNodes.
  std::vector<Loss> losses = {};
  std::string text = {};  // One line.
};

/// The state once the stack is started, its updates have ended, and the scheduler has placed all
/// that it can. The stack must exist.
State settled_state(State state, const std::string& stack);

/// The same after a deploy. conflict: the command would be refused.
core::Result<State> settled_state(State state, const DeployStack& command);

/// Fails if the deploy that leads to `settled` stops a running instance whose replacement fits on
/// no node.
core::Result<void> check_replacements(const State& before, const State& settled,
                                      const std::string& stack);

/// The images that only the nodes which have them can run, because no registry has confirmed them.
std::set<std::string> local_images(const StackSpec& spec);

/// `lacked` has those of the local_images() that each node is known to lack.
Survival judge_survival(State settled, const std::string& stack,
                        const std::map<core::NodeId, Words>& lacked = {});

}  // namespace container
