#include "containers/cli/deploy_progress.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <utility>

namespace app {
namespace {

// A container may exit a few times until a service that it needs accepts connections. It is in a
// crash loop once it has exited this often, over at least this time.
constexpr std::uint64_t kCrashLoopExits = 3;
constexpr core::Time kCrashLoopTime = std::chrono::seconds(5);
// With the nodes' back-off, five attempts that fail at once take three seconds.
constexpr std::uint64_t kFailedStarts = 5;
// Long enough for a node's daemon or Docker to restart.
constexpr core::Time kUnschedulableTime = std::chrono::seconds(15);

/// Nodes of earlier releases do not send `stable`.
bool is_up(const ApiJson& instance) {
  const std::string state = json_field::text(instance, "state");
  const bool is_stable = state == "running" && instance.value("stable", true);
  if (json_field::text(instance, "desired") == "stopped") return true;
  const bool is_done = state == "completed" || json_field::text(instance, "desired") == "completed";
  return (is_stable || is_done) && !instance.value("outdated", false);
}

/// A container that runs has a `why` if its node is draining or has lost one of its drives.
bool runs_as_specified(const ApiJson& instance) {
  if (json_field::flag(instance, "exited_server")) return false;
  return json_field::text(instance, "state") != "running" ||
         json_field::text(instance, "why").empty();
}

std::string find_interruption(const ApiJson& stack, std::uint64_t version) {
  const std::uint64_t newest = json_field::number(stack, "requested_version");
  if (newest <= version) return "";
  return fmt::format("another deploy or rollback has meanwhile created version {}; ", newest);
}

/// `running on a`, `pending: no node has the drive 'fast'`.
std::string describe_instance(const ApiJson& instance) {
  std::string text = json_field::text(instance, "state");
  if (const std::string node = json_field::text(instance, "node"); !node.empty())
    text += " on " + node;
  const std::string why = json_field::text(instance, "why");
  if (instance.value("outdated", false)) {
    return text + ": old version, " + (why.empty() ? "waiting for the rolling update" : why);
  }
  return why.empty() ? text : text + ": " + why;
}

}  // namespace

DeployProgress::Excuses DeployProgress::excuses_in(const ApiJson& stack) {
  Excuses excuses;
  excuses.others_are_stopping = stack.contains("leaving") && !stack["leaving"].empty();
  for (const ApiJson& instance : stack["instances"]) {
    const std::string state = json_field::text(instance, "state");
    const bool is_starting = state == "preparing" || state == "starting";
    if (is_starting && histories_[json_field::text(instance, "id")].exits == 0) {
      excuses.others_are_starting = true;
    }
  }
  return excuses;
}

std::optional<DeployProgress::Failure> DeployProgress::find_failure(const ApiJson& instance,
                                                                    Excuses excuses,
                                                                    core::Time now) {
  const std::string id = json_field::text(instance, "id");
  const std::string state = json_field::text(instance, "state");
  const std::string container = json_field::text(instance, "container");
  History& history = histories_[id];
  if (const std::uint64_t epoch = json_field::number(instance, "epoch"); history.epoch != epoch) {
    history = History();
    history.epoch = epoch;
  }
  if (instance.value("outdated", false)) return std::nullopt;
  const auto exit_code = [&instance] { return instance.value("exit_code", ApiJson()).dump(); };
  if (state == "failed") {
    return Failure{id, "exited with code " + exit_code(), Failure::Logs::exited};
  }
  if (is_release_ && json_field::flag(instance, "exited_server")) {
    return Failure{id,
                   "exited with code 0, but its ports or health check mark it as a server; to "
                   "start it again, run `clouduler service restart " +
                       id.substr(0, id.rfind('.')) +
                       "`, or if it is a job, set `deploy.mode: replicated-job`",
                   Failure::Logs::exited};
  }
  if (state == "unhealthy" && !excuses.others_are_starting) {
    return Failure{id, "fails its health check", Failure::Logs::current};
  }
  // Only a new exit counts: a node keeps reporting the last one until a restart has lasted.
  // A container that is started again keeps its ID.
  const std::string exit = container + " " + json_field::text(instance, "seen_at");
  if (state == "waiting" && !container.empty() && exit != history.last_exit) {
    if (history.exits == 0) history.first_exit = now;
    history.last_exit = exit;
    history.exits = std::max(history.exits + 1, json_field::number(instance, "restarts"));
    if (history.exits >= kCrashLoopExits && now - history.first_exit >= kCrashLoopTime &&
        !excuses.others_are_starting) {
      return Failure{id, "keeps restarting; it last exited with code " + exit_code(),
                     Failure::Logs::exited};
    }
  }
  const std::uint64_t start_failures = json_field::number(instance, "start_failures");
  if (excuses.others_are_stopping) history.excused_start_failures = start_failures;
  if (start_failures >= kFailedStarts && start_failures > history.excused_start_failures) {
    return Failure{id, "cannot be started: " + json_field::text(instance, "why"),
                   Failure::Logs::none};
  }
  if (!instance.value("unschedulable", false)) {
    history.unschedulable_since.reset();
  } else if (!history.unschedulable_since) {
    history.unschedulable_since = now;
  } else if (now - *history.unschedulable_since >= kUnschedulableTime) {
    return Failure{id, "cannot be placed: " + json_field::text(instance, "why"),
                   Failure::Logs::none};
  }
  return std::nullopt;
}

DeployProgress::Updates DeployProgress::follow_updates(const ApiJson& stack) {
  Updates updates;
  if (version_ == 0) version_ = json_field::number(stack, "version");
  for (const ApiJson& update : stack.value("updates", ApiJson::array())) {
    const std::string service = json_field::text(update, "service");
    const std::string phase = json_field::text(update, "phase");
    const std::string why = json_field::text(update, "why");
    const bool is_running = phase == "updating" || phase == "rolling_back";
    updates.is_open = updates.is_open || is_running;
    if (is_running && update.value("handles_failures", false)) updates.supervised.insert(service);
    const bool is_automatic =
        phase.starts_with("roll") && !why.empty() && json_field::number(update, "since") > version_;
    if (is_automatic && rollbacks_.emplace(service, why).second) {
      updates.news += fmt::format("rolling back service {}: {}\n", service, why);
    }
  }
  return updates;
}

std::string DeployProgress::look(const ApiJson& stack, core::Time now) {
  const Updates updates = follow_updates(stack);
  std::string news = updates.news;
  open_.clear();
  failures_.clear();
  total_ = stack["instances"].size();
  const Excuses excuses = excuses_in(stack);
  for (const ApiJson& instance : stack["instances"]) {
    const std::string id = json_field::text(instance, "id");
    const std::string status = describe_instance(instance);
    if (said_[id] != status) news += fmt::format("{}: {}\n", id, status);
    said_[id] = status;
    if (!is_up(instance) || (is_release_ && !runs_as_specified(instance))) open_[id] = status;
    auto failure = find_failure(instance, excuses, now);
    if (failure && !updates.supervised.contains(json_field::text(instance, "service"))) {
      failures_.push_back(std::move(*failure));
    }
  }
  for (const ApiJson& run : json_field::list(stack, "leaving")) {
    if (!is_release_ || !json_field::flag(run, "serving")) continue;
    const std::string id = json_field::text(run, "id");
    if (said_.contains(id)) open_.try_emplace(id, "its old container still gets connections");
  }
  if (is_release_) interruption_ = find_interruption(stack, version_);
  if (!failures_.empty() || !interruption_.empty()) {
    end_ = End::failed;
  } else if (!open_.empty() || updates.is_open) {
    end_ = End::open;
  } else {
    end_ = rollbacks_.empty() ? End::up : End::failed;
  }
  return news;
}

std::string DeployProgress::missing() const {
  std::string text = interruption_;
  for (const auto& [service, why] : rollbacks_) {
    text += fmt::format("the update of service {} failed and was rolled back ({}); ", service, why);
  }
  text += fmt::format("{} of {} instances are up", total_ - std::min(total_, open_.size()), total_);
  for (const auto& [id, state] : open_) text += fmt::format("; {}: {}", id, state);
  return text;
}

DeploySummary summarize_deploy(const ApiJson& stack) {
  std::map<std::string, std::set<std::string>> desired;  // By service.
  std::set<std::string> all;
  for (const ApiJson& instance : json_field::list(stack, "instances")) {
    desired[json_field::text(instance, "service")].insert(json_field::text(instance, "desired"));
    all.insert(json_field::text(instance, "desired"));
  }
  const std::string name = json_field::text(stack, "name");
  DeploySummary summary;
  for (const ApiJson& service : json_field::list(stack, "services")) {
    const std::set<std::string>& states = desired[json_field::text(service, "name")];
    const std::string id = name + "." + json_field::text(service, "name");
    if (states.contains("running")) continue;
    if (states.contains("stopped")) {
      summary.notes += fmt::format(
          "note: {0} stays stopped; run `clouduler service start {0}` to start it\n", id);
    } else if (!states.empty()) {
      summary.notes += fmt::format("note: {} has completed\n", id);
    } else if (json_field::text(service, "replicas") == "global") {
      summary.notes += fmt::format("warning: {} does not run: no node meets its constraints\n", id);
    } else {
      summary.notes += fmt::format("note: {} has 0 replicas\n", id);
    }
  }
  if (all.contains("running")) {
    summary.verdict = name + " is up\n";
  } else if (all == std::set<std::string>{"completed"}) {
    summary.verdict = name + " has completed\n";
  } else {
    summary.verdict = name + " is deployed, and no container runs\n";
  }
  return summary;
}

}  // namespace app
