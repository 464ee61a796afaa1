#include "containers/model/health/instance_judge.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <set>
#include <utility>

namespace container {
namespace {

// A container may exit a few times until a service that it needs accepts connections. It is in a
// crash loop once it has exited this often, over at least this time.
constexpr std::uint64_t kCrashLoopExits = 3;
constexpr core::Time kCrashLoopTime = std::chrono::seconds(5);

bool is_stable_instance(const api::Instance& instance) {
  return instance.state == "running" && instance.stable.value_or(true);
}

/// The verdict of an instance that has not failed. `update` is its service's running update.
api::Verdict progress_of(const api::Instance& instance, const api::Update* update,
                         bool has_serving_predecessor) {
  if (instance.desired == "stopped") return {"stopped"};
  if (instance.state == "unknown") return {"unknown", describe_instance(instance)};
  const bool is_done = instance.state == "completed" || instance.desired == "completed";
  // A container that runs has a `why` if its node is draining or has lost one of its drives.
  const bool is_up =
      is_done ? !instance.exited_server : is_stable_instance(instance) && !instance.why;
  if (!is_up || instance.outdated) return {"progressing", describe_instance(instance)};
  if (has_serving_predecessor) return {"progressing", "its old container still gets connections"};
  if (update != nullptr) return {"progressing", "its update is not complete"};
  return {"up"};
}

}  // namespace

std::string describe_instance(const api::Instance& instance) {
  const std::string text = instance.state + (instance.node ? " on " + *instance.node : "");
  if (instance.outdated) {
    return text + ": old version, " + instance.why.value_or("waiting for the rolling update");
  }
  return instance.why ? text + ": " + *instance.why : text;
}

Symptoms InstanceJudge::observe(const api::Instance& instance, Excuses excuses, core::Time now) {
  History& history = histories_.at(instance.id);
  if (instance.outdated || is_stable_instance(instance)) {
    history = {.epoch = instance.epoch};
    return {};
  }
  // Only a new exit counts: a node keeps reporting the last one until a restart has lasted.
  // A container that is started again keeps its ID.
  const bool is_restarting = instance.state == "waiting" && instance.container;
  std::string exit = instance.container.value_or("") + " " + instance.seen_at.value_or("");
  if (is_restarting && exit != history.last_exit) {
    if (history.exits == 0) history.first_exit = now;
    history.last_exit = std::move(exit);
    history.exits = std::max(history.exits + 1, instance.restarts);
    history.is_in_crash_loop |= history.exits >= kCrashLoopExits &&
                                now - history.first_exit >= kCrashLoopTime &&
                                !excuses.others_are_starting;
  }
  if (excuses.others_are_stopping) history.excused_start_failures = instance.start_failures;
  if (!instance.unschedulable) history.unschedulable_since.reset();
  if (instance.unschedulable && !history.unschedulable_since) history.unschedulable_since = now;

  Symptoms symptoms{.has_exited = instance.state == "failed" || instance.exited_server,
                    .is_unhealthy = instance.state == "unhealthy" && !excuses.others_are_starting,
                    .is_in_crash_loop = is_restarting && history.is_in_crash_loop,
                    .exit_code = instance.exit_code.value_or(0),
                    .why = instance.why.value_or("")};
  if (instance.start_failures > history.excused_start_failures) {
    symptoms.start_failures = instance.start_failures;
  }
  if (history.unschedulable_since) symptoms.unplaced_for = now - *history.unschedulable_since;
  return symptoms;
}

void InstanceJudge::judge(api::InstanceList& runs, std::span<const api::Update> updates,
                          std::uint64_t version, core::Time now) {
  auto earlier = std::exchange(histories_, {});
  if (std::exchange(version_, version) != version) earlier.clear();
  Excuses excuses{.others_are_stopping = !runs.leaving.empty()};
  for (const api::Instance& instance : runs.instances) {
    History& history = histories_[instance.id] = std::move(earlier[instance.id]);
    if (history.epoch != instance.epoch) history = {.epoch = instance.epoch};
    const bool is_starting = instance.state == "preparing" || instance.state == "starting";
    excuses.others_are_starting |= is_starting && history.exits == 0;
  }
  std::set<std::string> serving;
  for (const api::LeavingRun& run : runs.leaving) {
    if (run.serving) serving.insert(run.id);
  }
  for (api::Instance& instance : runs.instances) {
    const auto found = std::ranges::find_if(updates, [&instance](const api::Update& one) {
      return one.service == instance.service &&
             (one.phase == "updating" || one.phase == "rolling_back");
    });
    const api::Update* update = found == updates.end() ? nullptr : &*found;
    std::optional<Failure> failure = find_failure(observe(instance, excuses, now));
    // An update that handles failures rolls back or continues by itself.
    if (!failure || instance.desired == "stopped" ||
        (update != nullptr && update->handles_failures)) {
      instance.verdict = progress_of(instance, update, serving.contains(instance.id));
      continue;
    }
    if (instance.exited_server) {
      failure->text += fmt::format(
          ", but its ports or health check mark it as a server; to start it again, run `clouduler "
          "service restart {}.{}`, or if it is a job, set `deploy.mode: replicated-job`",
          instance.stack, instance.service);
    }
    instance.verdict = {"failed", std::move(failure->text), failure->cause};
  }
}

}  // namespace container
