#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "base/cluster/problem.h"
#include "containers/model/api/stacks.h"

namespace container {

/// Finds the problems of one stack's services. It remembers how long each service has been coming
/// up, and the recent crashes of instances that are up again.
class ServiceWatch {
 public:
  /// `stack` has its verdicts. `now` is a monotonic time.
  cluster::Problems see(const api::WholeStack& stack, core::Time now);

  /// Whether the result of see() can change although the stack does not.
  bool depends_on_time() const;

 private:
  struct Crashes {
    std::uint64_t epoch = 0;
    std::uint64_t restarts = 0;
    bool was_stable = false;          // Since the last restart.
    std::vector<core::Time> times{};  // Of the recent crashes of a stable container.
    std::optional<core::Time> out_of_memory{};
  };
  struct Wait {
    core::Time since{};
    std::size_t outdated = 0;  // A change of it is progress.
  };

  void watch_crashes(const api::InstanceList& runs, core::Time now, cluster::Problems& found);

  std::map<std::string, Crashes> crashes_;  // By instance.
  std::map<std::string, Wait> waits_;       // By service, of those that are not up yet.
};

}  // namespace container
