#include <fmt/format.h>

#include <algorithm>
#include <functional>
#include <nlohmann/json.hpp>

#include "containers/model/volumes/volume_placement.h"
#include "containers/service/modules/health/health_module.h"
#include "containers/service/modules/notifications/notifications_module.h"
#include "sim/containers/container_run.h"

namespace sim {
namespace {

constexpr core::Time kLastingFaultTime = std::chrono::seconds(60);
// The longest to end: a node without peers takes an hour to accept the correction of its clock.
constexpr core::Time kProblemEndTime = std::chrono::minutes(62);

struct LastingFault {
  const char* name;
  bool applies;
  std::function<void()> inject;
};

cluster::Problems alarms_of(ContainerHost& host) {
  cluster::Problems found = host.health() ? host.health()->problems() : cluster::Problems();
  std::erase_if(
      found, [](const cluster::Problem& one) { return one.severity == cluster::Severity::notice; });
  return found;
}

/// The workload has services that always crash.
bool is_of_crashing_service(const cluster::Problem& problem) {
  return problem.subject.ends_with(".crash");
}

}  // namespace

std::string ContainerRun::find_lasting_problem() {
  const container::StatePtr view = newest_view();
  for (const auto& host : hosts_) {
    if (!view->nodes.contains(host->id())) continue;
    const cluster::Problems found = alarms_of(*host);
    for (const cluster::Problem& problem : found) {
      // No operator adds a guard, or restores the volumes of a removed node.
      const bool is_unrepaired = (problem.kind == "node-unguarded" && options_.without_guard > 0) ||
                                 (problem.kind == "volume-missing" && !unwanted_.empty());
      if (is_unrepaired || is_of_crashing_service(problem)) continue;
      return fmt::format("{} still reports {}: {}", name_of(*host), problem.id(), problem.text);
    }
    for (const auto& [key, row] : view->instances) {
      const bool must_fail = key.service == "crash" && !is_stopped(*view, key, row);
      if (must_fail &&
          std::ranges::count(found, key.stack + ".crash", &cluster::Problem::subject) == 0) {
        return fmt::format("{} does not report that {} crashes", name_of(*host), text_of(key));
      }
    }
  }
  return {};
}

std::string ContainerRun::await_no_problems() {
  const core::Time end = world_.now() + kProblemEndTime;
  while (!find_lasting_problem().empty() && world_.now() < end)
    world_.run_for(std::chrono::seconds(5));
  return find_lasting_problem();
}

/// Returns the fault's name.
std::string ContainerRun::inject_lasting_fault(ContainerHost& host, ContainerHost& other) {
  const bool has_peer = &host != &other;
  const bool has_network = has_peer && !newest_view()->network.networks.empty();
  const bool has_drive = drives_.at(host.id()).contains("shared");
  std::vector<LastingFault> faults{
      {"daemon killed", has_peer, [&] { host.kill_daemon(); }},
      {"daemon paused", has_peer, [&] { host.pause_daemon(); }},
      {"log hangs", has_peer, [&] { host.pause_log(); }},
      {"power cut", has_peer, [&] { host.cut_power(); }},
      {"suspend", has_peer, [&] { host.suspend(); }},
      {"cut off", has_peer, [&] { net_.set_isolated(host.id(), true); }},
      {"link cut", has_peer, [&] { net_.set_cut(host.id(), other.id(), true); }},
      {"clock step", has_peer,
       [&] { host.timers().set_wall(host.timers().wall_now() + 3'600'000); }},
      {"tunnel blocked", has_network, [&] { host.network().is_tunnel_blocked = true; }},
      {"engine hangs", true, [&] { host.machine().hang(); }},
      {"engine gone", true, [&] { host.machine().stop_engine(); }},
      {"guard cannot start", newest_view()->nodes.at(host.id()).facts.has_guard,
       [&] {
         host.guard().can_start = false;
         host.guard().kill();
       }},
      {"drive hangs", has_drive, [&] { host.drives().set_hung("shared", true); }}};
  std::erase_if(faults, [](const LastingFault& fault) { return !fault.applies; });
  const LastingFault& fault = faults[chance_.below(faults.size())];
  note(fmt::format("{}: lasting fault: {}", name_of(host), fault.name));
  count(fmt::format("lasting: {}", fault.name));
  fault.inject();
  return fault.name;
}

/// Every other node must know of the fault, because any of them may have to send the notification.
bool ContainerRun::is_fault_reported(ContainerHost& faulty, const cluster::Problems& before) {
  const auto reports = [&before](ContainerHost& host) {
    return std::ranges::any_of(alarms_of(host), [&before](const cluster::Problem& problem) {
      return !is_of_crashing_service(problem) && !problem.kind.starts_with("service-") &&
             std::ranges::count(before, problem.id(), &cluster::Problem::id) == 0;
    });
  };
  const container::StatePtr view = newest_view();
  for (const auto& host : hosts_) {
    if (host.get() == &faulty || !view->nodes.contains(host->id())) continue;
    if (!reports(*host)) return false;
  }
  return view->nodes.size() > 1 || reports(faulty);
}

/// A receiver that applies its messages in order must end up with the cluster's open problems.
std::string ContainerRun::check_notifications() {
  if (!newest_view()->notifications.webhooks.contains("ops")) return {};
  const auto is_delivered = [this] {
    return newest_view()->notifications.webhooks.at("ops").outbox.empty();
  };
  if (!world_.run_until(is_delivered, kLastingFaultTime)) return "a notification is not delivered";
  std::set<std::string> messages;
  std::set<std::string> received;
  for (const auto& arrival : receivers_.at["ops"].arrivals) {
    const auto message = nlohmann::json::parse(arrival.request.body);
    if (!messages.insert(message.value("id", "")).second) continue;
    count("notification");
    if (message["omitted"] != 0) return {};
    for (const auto& one : message["problems"]) {
      const std::string id = one.value("id", "");
      const bool fits = one["change"] == "ended"
                            ? received.erase(id) == 1
                            : received.insert(id).second || one["change"] == "worsened";
      if (!fits) return "a notification is out of order: " + arrival.request.body;
    }
  }
  const container::StatePtr view = newest_view();
  const bool is_complete = std::ranges::equal(received, std::views::keys(view->notifications.open));
  return is_complete ? "" : "the webhook has other problems than the cluster";
}

std::string ContainerRun::check_problems() {
  const auto correct_clocks = [this] {
    for (const auto& host : hosts_) host->timers().set_wall(timers_.wall_now());
  };
  correct_clocks();
  receivers_.at["ops"].responds_after = std::chrono::seconds(1);
  const std::string url =
      container::SecretBox(kSealingKey).seal(drivers::place_of_webhook("ops"), "ops");
  if (newest_view()->cluster.supports(container::feature::kNotifications)) {
    propose(container::SetWebhook{
        "ops", {.encrypted_url = url, .min_severity = cluster::Severity::notice}});
  }
  if (std::string left = await_no_problems(); !left.empty()) return left;
  std::vector<ContainerHost*> members;
  for (const auto& host : hosts_) {
    if (newest_view()->nodes.contains(host->id())) members.push_back(host.get());
  }
  const std::size_t chosen = chance_.below(members.size());
  ContainerHost& host = *members[chosen];
  const cluster::Problems before = alarms_of(host);
  const std::string fault = inject_lasting_fault(host, *members[(chosen + 1) % members.size()]);
  world_.run_for(kLastingFaultTime);
  if (!is_fault_reported(host, before)) {
    return fmt::format("a fault of {} has not become a problem: {}", name_of(host), fault);
  }
  correct_clocks();
  host.guard().can_start = true;
  std::string broken = settle();
  if (broken.empty()) broken = await_no_problems();
  return broken.empty() ? check_notifications() : broken;
}

}  // namespace sim
