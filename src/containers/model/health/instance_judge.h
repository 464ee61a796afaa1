#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "base/core/time.h"
#include "containers/model/api/stacks.h"
#include "containers/model/health/failure.h"

namespace container {

/// Decides whether each instance of one stack is up, may still come up, or has failed. Some
/// failures take time to establish, so it remembers what it has seen. Every node judges its own
/// view, and the CLI uses the same class for the responses of older nodes.
class InstanceJudge {
 public:
  /// Sets each instance's `verdict`. A new `version` of the stack gives each one another chance.
  /// `now` is a monotonic time.
  void judge(api::InstanceList& runs, std::span<const api::Update> updates, std::uint64_t version,
             core::Time now);

 private:
  /// The observations of one placement of an instance.
  struct History {
    std::uint64_t epoch = 0;
    std::string last_exit{};  // Identifies the latest report of an exit.
    std::uint64_t exits = 0;  // Since it was last stable.
    core::Time first_exit{};
    bool is_in_crash_loop = false;
    std::uint64_t excused_start_failures = 0;
    std::optional<core::Time> unschedulable_since{};
  };

  /// Reasons why an instance that is failing now may still recover.
  struct Excuses {
    bool others_are_starting = false;  // It may need one of them.
    bool others_are_stopping = false;  // They may hold its port or its container name.
  };

  Symptoms observe(const api::Instance& instance, Excuses excuses, core::Time now);

  std::uint64_t version_ = 0;
  std::map<std::string, History> histories_;  // By instance.
};

/// `running on a`, or `pending: no node has the drive 'fast'`.
std::string describe_instance(const api::Instance& instance);

}  // namespace container
