#include "containers/model/health/service_watch.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <utility>

#include "containers/model/health/problem_kinds.h"

namespace container {
namespace {

// Longer than a failover or an ordinary start, including the pull of an image.
constexpr std::chrono::minutes kStallTime(5);
// A container that is up between its crashes has no failed verdict.
constexpr std::chrono::minutes kCrashMemory(10);
constexpr std::size_t kRepeatedCrashes = 3;

void add_update_problems(const api::WholeStack& stack, cluster::Problems& found) {
  for (const api::Update& update : stack.details.updates) {
    const std::string id = stack.summary.name + "." + update.service;
    if (update.phase.ends_with("paused")) {
      add(found, problem::kUpdatePaused, id,
          fmt::format("the update of service {} is paused: {}", id, update.why.value_or("")));
    } else if (update.phase == "rolled_back" && update.why) {
      add(found, problem::kRolledBack, id,
          fmt::format("the update of service {} was rolled back: {}", id, *update.why));
    }
  }
}

/// The logs explain only an exit, so the other failures need another remedy.
void refine_remedy(const api::InstanceList& runs, const api::StackService& service,
                   cluster::Problem& problem) {
  const auto failed = std::ranges::find_if(runs.instances, [&service](const api::Instance& one) {
    return one.service == service.name && one.verdict->cause;
  });
  if (failed == runs.instances.end()) return;
  const auto& cause = *failed->verdict->cause;
  if (cause == "unhealthy") {
    problem.remedy = fmt::format("see `clouduler instance health {}`", failed->id);
  } else if (cause == "cannot_start" || cause == "unplaced") {
    problem.remedy =
        fmt::format("correct the cause that `clouduler service ps {}` shows", problem.subject);
  }
}

}  // namespace

void ServiceWatch::watch_crashes(const api::InstanceList& runs, core::Time now,
                                 cluster::Problems& found) {
  const auto earlier = std::exchange(crashes_, {});
  const auto is_forgotten = [now](core::Time at) { return now - at >= kCrashMemory; };
  for (const api::Instance& instance : runs.instances) {
    if (instance.desired != "running") continue;
    const auto known = earlier.find(instance.id);
    const bool continues = known != earlier.end() && known->second.epoch == instance.epoch;
    Crashes& crashes = crashes_[instance.id] =
        continues ? known->second : Crashes{instance.epoch, instance.total_restarts};
    const bool has_crashed = instance.total_restarts > crashes.restarts;
    crashes.restarts = instance.total_restarts;
    if (has_crashed && std::exchange(crashes.was_stable, false)) crashes.times.push_back(now);
    crashes.was_stable |= instance.stable.value_or(false);
    if (instance.oom_killed && (has_crashed || !crashes.was_stable)) crashes.out_of_memory = now;
    std::erase_if(crashes.times, is_forgotten);
    if (is_forgotten(crashes.out_of_memory.value_or(now))) crashes.out_of_memory.reset();

    const std::string service = instance.stack + "." + instance.service;
    if (crashes.times.size() >= kRepeatedCrashes) {
      add(found, problem::kServiceCrashing, service,
          fmt::format("{} has crashed repeatedly within {} minutes, last with code {}", instance.id,
                      kCrashMemory.count(), instance.last_exit_code.value_or(0)));
    }
    if (crashes.out_of_memory) {
      add(found, problem::kOutOfMemory, service,
          fmt::format("{} was killed because it ran out of memory", instance.id));
    }
  }
}

cluster::Problems ServiceWatch::see(const api::WholeStack& stack, core::Time now) {
  cluster::Problems found;
  const auto earlier = std::exchange(waits_, {});
  for (const api::StackService& service : stack.details.services) {
    const api::Verdict& verdict = service.verdict.value();
    const std::string id = stack.summary.name + "." + service.name;
    const auto report = [&](const cluster::ProblemKind& kind, const std::string& state) {
      add(found, kind, id, fmt::format("service {} {}: {}", id, state, verdict.why.value_or("")));
      refine_remedy(stack.details.runs, service, found.back());
    };
    if (verdict.state == "failed") report(problem::kServiceFailed, "has failed");
    if (verdict.state == "degraded") report(problem::kServiceDegraded, "is degraded");
    if (verdict.state != "progressing" && verdict.state != "unknown") continue;
    const auto outdated = static_cast<std::size_t>(
        std::ranges::count_if(stack.details.runs.instances, [&](const api::Instance& instance) {
          return instance.outdated && instance.service == service.name;
        }));
    const auto known = earlier.find(service.name);
    const bool continues = known != earlier.end() && known->second.outdated == outdated;
    const Wait& wait = waits_[service.name] = continues ? known->second : Wait{now, outdated};
    const auto is_stopped_by_user = [&service](const api::Instance& instance) {
      return instance.service == service.name && instance.stopped_by_user;
    };
    if (std::ranges::any_of(stack.details.runs.instances, is_stopped_by_user)) {
      report(problem::kServiceStalled, "is not up");  // No wait would end that.
    } else if (now - wait.since >= kStallTime) {
      report(problem::kServiceStalled,
             fmt::format("is not up after {} minutes", kStallTime.count()));
    }
  }
  watch_crashes(stack.details.runs, now, found);
  add_update_problems(stack, found);
  return found;
}

bool ServiceWatch::depends_on_time() const {
  return !waits_.empty() || std::ranges::any_of(crashes_, [](const auto& one) {
    return !one.second.was_stable || !one.second.times.empty() || one.second.out_of_memory;
  });
}

}  // namespace container
