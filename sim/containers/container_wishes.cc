#include <fmt/format.h>

#include <algorithm>

#include "containers/model/uploads/upload_refs.h"
#include "sim/base/draw.h"
#include "sim/containers/container_judge.h"
#include "sim/containers/container_run.h"

namespace sim {

using container::ServiceSpec;
using container::StackSpec;
using std::chrono::milliseconds;

namespace {

container::Mount on_drive(const std::string& drive, const std::string& path) {
  return {.kind = container::MountKind::drive,
          .source = drive,
          .path = path,
          .target = "/data",
          .read_only = false,
          .content = {}};
}

ServiceSpec service(const std::string& name, const std::string& image) {
  ServiceSpec spec;
  spec.name = name;
  spec.image = image;
  spec.restart.when = container::RestartWhen::always;
  return spec;
}

ports::Task<void> hand_in(drivers::ContainerNode& node, container::Command command) {
  (void)co_await node.propose(std::move(command));
}

}  // namespace

/// A service that writes where others could, and some of its neighbours.
StackSpec ContainerRun::draw_stack(const std::string& name) {
  StackSpec stack;
  ServiceSpec writer = service("writer", chance_.chance(60) ? "stubborn" : "good");
  writer.environment["VERSION"] = std::to_string(chance_.below(3));
  writer.mounts.push_back(on_drive("shared", name));
  if (chance_.chance(50)) writer.stop_grace_ms = 50 + chance_.below(5000);
  if (chance_.chance(40)) {
    container::HealthCheck check;
    check.test = {"CMD", "true"};
    writer.health = check;
  }
  stack.services["writer"] = writer;

  ServiceSpec web = service("web", "good");
  web.replicas = static_cast<std::uint32_t>(1 + chance_.below(3));
  web.environment["VERSION"] = std::to_string(chance_.below(2));
  web.depends_on.push_back({.service = "writer", .until = container::AwaitUntil::healthy});
  // The survivor of an emergency may lack the newest upload, and its instances would then wait.
  if (!options_.has_emergencies) {
    web.mounts.push_back({.kind = container::MountKind::file,
                          .source = "site.conf",
                          .path = {},
                          .target = "/site.conf",
                          .read_only = true,
                          .content = std::string(container::kMinStoredFileBytes, '#') + name +
                                     web.environment["VERSION"]});
  }
  stack.services["web"] = web;
  if (chance_.chance(50)) {
    ServiceSpec job = service("job", "job");
    job.restart.when = container::RestartWhen::failed;
    stack.services["job"] = job;
  }
  if (chance_.chance(30)) {
    ServiceSpec agent = service("agent", "good");
    agent.is_global = true;
    stack.services["agent"] = agent;
  }
  if (chance_.chance(30)) stack.services["crash"] = service("crash", "crash");
  if (chance_.chance(30)) {
    // Ends with its machine or its engine, and by itself never.
    ServiceSpec plain = service("plain", "good");
    plain.restart.when = container::RestartWhen::never;
    stack.services["plain"] = plain;
  }
  if (chance_.chance(30)) {
    ServiceSpec local = service("local", "good");
    local.mounts.push_back(on_drive("fast", "x"));
    stack.services["local"] = local;
  }
  draw_compose_defaults(stack);
  draw_group(name, stack);
  add_update_options(stack);
  add_networks(name, stack);
  return stack;
}

/// Each deploy draws again, so stacks also opt in and out while they run.
void ContainerRun::draw_compose_defaults(StackSpec& stack) {
  if (!newest_view()->cluster.supports(container::feature::kComposeParity)) return;
  stack.has_compose_defaults = chance_.chance(60);
  if (!stack.has_compose_defaults) return;
  count("compose defaults");
  stack.is_swarm = chance_.chance(20);
  for (auto& [name, spec] : stack.services) {
    for (container::Dependency& dependency : spec.depends_on)
      dependency.restarts = chance_.chance(50);
  }
}

/// Gives the writer's path further users. Each deploy draws again, so members also come and go.
void ContainerRun::draw_group(const std::string& name, StackSpec& stack) {
  if (!newest_view()->cluster.supports(container::feature::kFailoverGroups) || chance_.chance(35)) {
    return;
  }
  count("group");
  stack.resolved = container::resolve_behavior({.has_compose_defaults = stack.has_compose_defaults,
                                                .is_swarm = stack.is_swarm,
                                                .has_failover_defaults = true});
  stack.services.at("writer").labels[kGroupLabel] = name;
  const auto join = [&](const std::string& member, const char* image) -> ServiceSpec& {
    ServiceSpec& spec = stack.services[member] = service(member, image);
    spec.labels[kGroupLabel] = name;
    spec.environment["VERSION"] = std::to_string(chance_.below(2));
    spec.mounts.push_back(on_drive("shared", chance_.chance(70) ? name : name + "/part"));
    if (chance_.chance(50)) spec.stop_grace_ms = 50 + chance_.below(8000);
    return spec;
  };
  if (chance_.chance(70)) join(chance_.chance(70) ? "worker" : "renamed", "stubborn");
  if (chance_.chance(40)) join("init", "job").restart.when = container::RestartWhen::failed;
  if (chance_.chance(70)) {
    ServiceSpec& reader = join("reader", chance_.chance(50) ? "stubborn" : "good");
    reader.mounts.back().read_only = true;
    reader.replicas = static_cast<std::uint32_t>(1 + chance_.below(2));
    if (chance_.chance(50)) reader.depends_on.push_back({.service = "writer"});
  }
}

void ContainerRun::propose(container::Command command) {
  ContainerHost& host = any();
  if (host.daemon() == nullptr) return;
  world_.spawn(host.id(), hand_in(*host.daemon(), std::move(command)));
}

void ContainerRun::schedule_wish() {
  after(draw_time(chance_, milliseconds(100), options_.most_between_wishes), [this] {
    wish();
    schedule_wish();
  });
}

void ContainerRun::wish_role(core::NodeId node) {
  const bool votes = chance_.chance(50);
  note(fmt::format("an operator {} node {}", votes ? "promotes" : "demotes", core::raw(node)));
  count(votes ? "promote" : "demote");
  propose(container::SetRole{
      .node = node, .role = votes ? container::NodeRole::voter : container::NodeRole::learner});
}

/// Whether or not it runs, and whatever it runs. Not one with a drive of its own, for which an
/// instance would wait for ever.
void ContainerRun::wish_removal(ContainerHost& host) {
  if (options_.has_emergencies || drives_.at(host.id()).contains("fast")) return;
  note("an operator removes " + name_of(host));
  unwanted_.insert(host.id());
  propose(container::RemoveNode{.node = host.id(), .at_ms = timers_.wall_now()});
}

/// Rule Q27: nobody can wait for a node that had no guard at last, and this one never comes back.
void ContainerRun::vouch_for_removed(const container::State& view) {
  for (const auto& [id, row] : view.removed) {
    if (row.facts.has_guard && !row.facts.has_stuck_run) continue;
    // As `node rm` warns, the others may need its vote until they have dropped it from the group.
    const auto counts_its_vote = [&view, id = id](const auto& host) {
      if (!view.nodes.contains(host->id())) return false;
      if (host->daemon() == nullptr) return true;
      return std::ranges::any_of(host->consensus().standing().members, [id](const auto& member) {
        return member.node == id && member.is_voter;
      });
    };
    if (unwanted_.contains(id) && std::ranges::any_of(hosts_, counts_its_vote)) continue;
    hosts_.at(core::raw(id) - 1)->cut_power();
    propose(
        container::ConfirmDown{.node = id, .flagged = row.flagged, .at_ms = timers_.wall_now()});
  }
}

/// A leader that is removed or demoted assumes that all nodes have its own election timeout.
bool ContainerRun::may_change_members() const {
  return options_.first_election_timeout == adapters::RaftOptions().election_timeout;
}

void ContainerRun::wish() {
  const container::StatePtr view = newest_view();
  const core::WallMs at_ms = timers_.wall_now();
  const core::NodeId node = any().id();
  if (view->cluster.format_level < container::kNewestFormat && chance_.chance(20)) {
    note("an operator finalizes the upgrade");
    count("upgrade");
    return propose(container::SetFormatLevel{.level = container::kNewestFormat, .at_ms = at_ms});
  }
  if (may_change_members() && chance_.chance(30)) {
    return chance_.chance(70) ? wish_role(node) : wish_removal(any());
  }
  const std::uint64_t kind = chance_.below(100);
  if (kind < 30) {
    note("an operator deploys");
    count("deploy");
    const std::string name = fmt::format("stack{}", chance_.below(2));
    propose(container::DeployStack{
        .name = name, .spec = draw_stack(name), .source = {}, .variables = {}, .at_ms = at_ms});
  } else if (kind < 36) {
    note("an operator removes a stack");
    propose(container::RemoveStack{.name = "stack1", .at_ms = at_ms});
  } else if (kind < 66 && !view->instances.empty()) {
    auto at = view->instances.begin();
    std::advance(at, static_cast<std::ptrdiff_t>(chance_.below(view->instances.size())));
    note(fmt::format("an operator moves {} to node {}", text_of(at->first), core::raw(node)));
    count("move");
    propose(container::MoveInstance{
        .instance = at->first, .epoch = at->second.epoch, .to = node, .at_ms = at_ms});
  } else if (kind < 84) {
    const bool drains = chance_.chance(50);
    note(fmt::format("an operator {} node {}", drains ? "drains" : "activates", core::raw(node)));
    count("drain");
    propose(container::SetAvailability{
        .node = node,
        .availability = drains ? container::Availability::drained : container::Availability::active,
        .at_ms = at_ms});
  } else {
    container::FailoverSettings settings = options_.settings;
    const std::uint64_t longer = chance_.chance(50) ? 5000 : 0;
    settings.fence_timeout_ms += longer;
    settings.node_timeout_ms += longer;
    settings.stop_grace_ms = 100 + chance_.below(5000);
    note(fmt::format("an operator sets the fence timeout to {} ms", settings.fence_timeout_ms));
    count("settings");
    propose(container::SetFailoverSettings{.settings = settings, .at_ms = at_ms});
    if (chance_.chance(50)) return;
    // Somebody may not have heard of them yet.
    note(fmt::format("and node {} is cut off", core::raw(node)));
    net_.set_isolated(node, true);
    after(draw_time(chance_, milliseconds(100), milliseconds(4 * settings.node_timeout_ms)),
          [this, node] { net_.set_isolated(node, false); });
  }
}

}  // namespace sim
