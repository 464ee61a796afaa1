#pragma once

#include <string>
#include <vector>

#include "base/log/verdict.h"
#include "containers/model/state/command.h"
#include "containers/model/state/format.h"
#include "containers/model/state/state.h"

namespace tests {

/// A cluster of container nodes as a log of commands makes it: `a`, `b`, `c` and so on, with the
/// numbers 1, 2, 3. All are voters, have started, and implement the replicated drive `shared`. The
/// first one leads.
class ContainerWorld {
 public:
  explicit ContainerWorld(std::uint32_t nodes = 3);

  const container::State& state() const { return state_; }

  /// Applies the next entry. Fails the test if the state then breaks a rule, or if a refused
  /// command left a trace.
  cmdlog::Outcome run(const container::Command& command);

  /// The same for one that has to apply. Returns the outcome's value.
  std::uint64_t apply(const container::Command& command);

  /// What a healthy node says of itself.
  static container::NodeFacts facts(std::uint32_t node);

  core::Life life(std::uint32_t node) const;
  core::Index lead() const { return state_.lead.index; }
  const container::InstanceRow& row(const std::string& instance) const;
  container::Run run_of(const std::string& instance) const;

  // What leaders do, in short. `instance` is as in `web.api.1`.
  void deploy(const std::string& stack, container::StackSpec spec);
  container::PlaceInstance placing(const std::string& instance, std::uint32_t node) const;
  container::Run place(const std::string& instance, std::uint32_t node);
  /// Returns the entry that took it away.
  core::Index withdraw(const std::string& instance);
  /// Returns the entry that flags it.
  core::Index set_reachable(std::uint32_t node, bool reachable);
  /// All nodes have this release, and the log is written as it does.
  void upgrade(std::uint32_t level = container::kNewestFormat);
  /// The cluster goes on from what this node has, which starts and takes the lead.
  void fall_back_to(std::uint32_t node, bool learners_follow = true);

 private:
  container::State state_;
};

/// A service of one instance.
container::ServiceSpec service(const std::string& name);
/// One that writes to a path of the drive `shared`.
container::ServiceSpec writer(const std::string& name, const std::string& path);
container::StackSpec stack(std::vector<container::ServiceSpec> services);

}  // namespace tests
