#include "containers/cli/deploy_progress.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>
#include <utility>

#include "containers/model/health/instance_judge.h"

namespace app {
namespace {

/// A node judges each stack by itself, but a drain can also move a service that this one needs.
bool may_need_another_stack(const api::Instance& failed, const std::vector<api::Instance>& all) {
  const auto cause = failed.verdict->cause.value_or("");
  return (cause == "unhealthy" || cause == "crash_loop") &&
         std::ranges::any_of(all, [&failed](const api::Instance& other) {
           return other.stack != failed.stack && other.restarts == 0 &&
                  (other.state == "preparing" || other.state == "starting");
         });
}

}  // namespace

void select_instances(api::StackDetails& stack, const InstanceFilter& is_selected) {
  auto& [instances, leaving, volumes] = stack.runs;
  std::erase_if(instances, [&](const auto& one) { return !is_selected(one.id); });
  std::erase_if(leaving, [&](const auto& one) { return !is_selected(one.id); });
  std::erase_if(volumes, [&](const auto& one) { return !is_selected(one.instance); });
  std::erase_if(stack.updates, [&stack](const api::Update& one) {
    return std::ranges::count(stack.runs.instances, one.service, &api::Instance::service) == 0;
  });
}

std::string DeployProgress::look(const api::StackDetails& stack) {
  const std::vector<api::Instance>& instances = stack.runs.instances;
  std::string news;
  for (const api::Update& update : stack.updates) {
    const bool is_automatic = update.phase.starts_with("roll") && update.why;
    if (is_automatic && index_ != 0 && update.since > (version_ != 0 ? version_ : index_) &&
        rollbacks_.emplace(update.service, *update.why).second) {
      news += fmt::format("rolling back service {}: {}\n", update.service, *update.why);
    }
  }
  open_.clear();
  failures_.clear();
  total_ = instances.size();
  for (const api::Instance& instance : instances) {
    const std::string status = container::describe_instance(instance);
    if (std::exchange(said_[instance.id], status) != status) {
      news += fmt::format("{}: {}\n", instance.id, status);
    }
    // A crash loop from before the change counts once the container has exited again.
    const std::string report = instance.container.value_or("") + instance.seen_at.value_or("");
    const bool is_new = first_reports_.emplace(instance.id, report).first->second != report;
    const api::Verdict& verdict = instance.verdict.value();
    if (verdict.state == "up" || verdict.state == "stopped") continue;
    const bool has_failed = verdict.state == "failed";
    open_[instance.id] = has_failed ? status : verdict.why.value_or(status);
    if (!has_failed || may_need_another_stack(instance, instances)) continue;
    if (is_new || verdict.cause.value_or("") != "crash_loop") failures_.push_back(instance);
  }
  if (version_ != 0 && stack.requested_version > version_) later_version_ = stack.requested_version;
  const bool is_undone = later_version_ != 0 || (open_.empty() && !rollbacks_.empty());
  end_ = !failures_.empty() || is_undone ? End::failed : open_.empty() ? End::up : End::open;
  return news;
}

std::string DeployProgress::missing() const {
  std::string text;
  if (later_version_ != 0) {
    text = fmt::format("another deploy or rollback has meanwhile created version {}; ",
                       later_version_);
  }
  for (const auto& [service, why] : rollbacks_) {
    text += fmt::format("the update of service {} failed and was rolled back ({}); ", service, why);
  }
  text += fmt::format("{} of {} instances are up", total_ - open_.size(), total_);
  for (const auto& [id, state] : open_) text += fmt::format("; {}: {}", id, state);
  return text;
}

DeploySummary summarize_deploy(const api::WholeStack& stack) {
  std::map<std::string, std::set<std::string>> desired;  // By service.
  std::set<std::string> all;
  for (const api::Instance& instance : stack.details.runs.instances) {
    desired[instance.service].insert(instance.desired.text);
    all.insert(instance.desired.text);
  }
  const std::string& name = stack.summary.name;
  DeploySummary summary;
  for (const api::StackService& service : stack.details.services) {
    const std::set<std::string>& states = desired[service.name];
    const std::string id = name + "." + service.name;
    if (states.contains("running")) continue;
    if (states.contains("stopped")) {
      summary.notes += fmt::format(
          "note: {0} stays stopped; run `clouduler service start {0}` to start it\n", id);
    } else if (!states.empty()) {
      summary.notes += fmt::format("note: {} has completed\n", id);
    } else if (!std::holds_alternative<std::uint64_t>(service.replicas)) {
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
