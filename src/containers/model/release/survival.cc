#include "containers/model/release/survival.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <ranges>
#include <span>

#include "containers/model/apply/apply.h"
#include "containers/model/placement/constraints.h"
#include "containers/model/placement/runs.h"
#include "containers/model/release/survival_remedies.h"
#include "containers/model/schedule/drain.h"
#include "containers/model/schedule/explain.h"
#include "containers/model/schedule/filters.h"
#include "containers/model/schedule/rehearsal.h"
#include "containers/model/spec/groups.h"
#include "containers/model/spec/parts.h"
#include "containers/model/spec/short_list.h"
#include "containers/model/state/run_status.h"
#include "containers/model/volumes/volume_placement.h"

namespace container {
namespace {

constexpr std::size_t kMaxToldLosses = 3;
constexpr std::size_t kMaxToldServices = 6;

bool is_wanted_up(const State& state, const InstanceKey& key, const InstanceRow& row) {
  return !is_completed(row) && !is_stopped(state, key, row);
}

bool waits_for_image(const State& state, const InstanceKey& key, const InstanceRow& row) {
  const NodeRow* node = find_node(state, row.node);
  return node != nullptr && !has_running_container(row.seen) &&
         lacks_image(*node, *find_spec(state, key));
}

/// Lets the scheduler move the instances whose node turns out to lack their image.
void move_to_images(State& state, const std::string& stack) {
  bool has_waiting = false;
  for (auto& [key, row] : stack_instances(state, stack)) {
    if (!is_wanted_up(state, key, row) || !waits_for_image(state, key, row)) continue;
    row.seen.state = RunState::waiting;
    has_waiting = true;
  }
  if (has_waiting) schedule_until_settled(state);
}

std::set<core::NodeId> nodes_in_use(const State& state, const std::string& stack) {
  std::set<core::NodeId> hosts;
  for (const auto& [key, row] : stack_instances(state, stack)) hosts.insert(row.node);
  hosts.erase(core::NodeId{});
  return hosts;
}

class LossFinder {
 public:
  LossFinder(const State& state, const std::string& stack) : state_(state), stack_(stack) {}

  /// Services that have no instance on any node now.
  void find_unplaced() { find_absent(state_, ""); }

  /// The scheduler places a group even if two of its members publish the same port.
  void find_port_conflicts() {
    std::map<core::NodeId, std::vector<TakenPort>> taken;
    for (const auto& [key, row] : stack_instances(state_, stack_)) {
      if (row.node == core::NodeId{} || !is_wanted_up(state_, key, row)) continue;
      for (const PublishedPort& port : find_spec(state_, key)->ports) {
        if (port.host_port == 0 || port.mode == PortMode::ingress) continue;
        const auto other = std::ranges::find_if(taken[row.node], [&, &own = key](const auto& one) {
          return *one.holder != own && is_same_port(one.port, port);
        });
        if (other != taken[row.node].end()) add(port_loss(*other, key), key.service);
        taken[row.node].push_back({port, &key});
      }
    }
  }

  void find_losses_with(core::NodeId id, bool hosts_stack) {
    const std::string& node = state_.nodes.at(id).name;
    if (!has_majority_without(state_, id)) {
      return add({node,
                  Loss::Cause::quorum,
                  {},
                  "the cluster would have no quorum",
                  quorum_remedy(state_)},
                 "");
    }
    find_storage_loss(node);
    if (!hosts_stack) return;
    std::set<std::string> pinned;
    for (const auto& [key, row] : stack_instances(state_, stack_)) {
      if (row.node != id || !is_wanted_up(state_, key, row)) continue;
      if (find_data_loss(key, id)) pinned.insert(key.service);
    }
    find_absent(rehearse_death(state_, id).after, node, pinned);
  }

  std::vector<Loss> take() { return std::move(losses_); }

 private:
  /// The calls for one service follow each other.
  void add(const Loss& loss, const std::string& service) {
    const auto [at, is_new] = positions_.try_emplace({loss.node, loss.reason}, losses_.size());
    if (is_new) losses_.push_back(loss);
    Words& services = losses_[at->second].services;
    if (!service.empty() && (services.empty() || services.back() != service)) {
      services.push_back(service);
    }
  }

  /// Ceph accepts no write while two of a volume's three hosts are down.
  void find_storage_loss(const std::string& node) {
    const auto& members = state_.ceph.members;
    const auto is_down = [&](const auto& member) {
      const NodeRow* row = find_node(state_, member_named(state_, member.first));
      return member.first == node || row == nullptr || !row->is_reachable;
    };
    if (!members.contains(node) || std::ranges::count_if(members, is_down) < 2) return;
    for (const auto& [key, row] : stack_instances(state_, stack_)) {
      if (std::ranges::count(drive_mounts_of(state_, key), kCephDrive, &Mount::source) == 0) {
        continue;
      }
      add({node,
           Loss::Cause::storage,
           {},
           "another host of the storage is down",
           "bring that host back; see `clouduler storage status`"},
          key.service);
    }
  }

  /// Whether data on the node keeps the instance from running elsewhere, or would stay behind.
  bool find_data_loss(const InstanceKey& key, core::NodeId node) {
    bool has_found = false;
    for (const InstanceKey& member : beside(state_, key)) {
      const auto [known, is_new] = data_losses_.try_emplace(member);
      for (const DataPin& pin : is_new ? data_pins(state_, member) : std::vector<DataPin>()) {
        known->second.emplace_back(pin, data_loss(state_, member, pin));
      }
      for (const auto& [pin, loss] : known->second) {
        if (pin.node != node || (pin.may_fail_over && member != key)) continue;
        add(loss, key.service);
        has_found = true;
      }
    }
    return has_found;
  }

  /// Adds the services of which `after` can run no instance, except those with a known cause.
  void find_absent(const State& after, const std::string& node, std::set<std::string> known = {}) {
    std::map<std::string, InstanceKey> absent;
    for (const auto& [key, row] : stack_instances(after, stack_)) {
      const NodeRow* host = find_node(after, row.node);
      const bool has_node = host != nullptr && (node.empty() || host->is_reachable);
      if (!is_wanted_up(after, key, row) || (has_node && !waits_for_image(after, key, row))) {
        known.insert(key.service);
      }
      absent.try_emplace(key.service, key);
    }
    std::optional<Board> board;
    std::map<InstanceKey, Loss> of_groups;  // By the first member.
    for (const auto& [service, key] : absent) {
      if (known.contains(service) || unplaced_.contains(service)) continue;
      if (node.empty()) unplaced_.insert(service);
      if (after.instances.at(key).node != core::NodeId{}) {
        add(image_loss(after, key, node), service);
        continue;
      }
      if (!board) board.emplace(after);
      const auto [loss, is_new] = of_groups.try_emplace(beside(after, key).front());
      if (is_new) loss->second = placement_loss(after, key, node, explain(*board, key).text);
      add(loss->second, service);
    }
  }

  const State& state_;
  const std::string& stack_;
  std::set<std::string> unplaced_;
  std::vector<Loss> losses_;
  std::map<std::pair<std::string, std::string>, std::size_t> positions_;  // By node and reason.
  std::map<InstanceKey, std::vector<std::pair<DataPin, Loss>>> data_losses_;
};

/// The effect and the first remedy of the losses with one node.
std::string effect_text(std::span<const Loss> losses) {
  std::set<std::string> services;
  Words reasons;
  for (const Loss& loss : losses) {
    services.insert(loss.services.begin(), loss.services.end());
    if (reasons.size() < kMaxToldLosses) reasons.push_back(loss.reason);
  }
  std::string text;
  if (!services.empty()) {
    text = fmt::format("it {} {}, because ", losses.front().node.empty() ? "cannot run" : "loses",
                       short_list(Words(services.begin(), services.end()), kMaxToldServices));
  }
  text +=
      fmt::format("{}; to change that, {}", fmt::join(reasons, ", and "), losses.front().remedy);
  if (losses.size() > 1) text += fmt::format(" (--json has all {} remedies)", losses.size());
  return text;
}

/// `losses` has those of each node together.
std::string survival_text(const std::string& stack, std::span<const Loss> losses,
                          bool has_all_nodes) {
  if (losses.empty()) return stack + " survives the loss of any one node";
  std::vector<std::pair<std::string, Words>> effects;  // With the nodes that have each.
  while (!losses.empty()) {
    const std::string& node = losses.front().node;
    const auto count = static_cast<std::size_t>(std::ranges::count(losses, node, &Loss::node));
    const std::string effect = effect_text(losses.first(count));
    if (node.empty()) {
      return fmt::format("{} is incomplete {}: {}", stack,
                         has_all_nodes ? "even with all nodes" : "while a node is down", effect);
    }
    auto same = std::ranges::find(effects, effect, &std::pair<std::string, Words>::first);
    if (same == effects.end()) same = effects.emplace(same, effect, Words());
    same->second.push_back(node);
    losses = losses.subspan(count);
  }
  Words parts;
  for (const auto& [effect, nodes] : effects | std::views::take(kMaxToldLosses)) {
    parts.push_back(fmt::format("the loss of node {}: {}", fmt::join(nodes, " or "), effect));
  }
  return fmt::format("{} does not survive {}{}", stack, fmt::join(parts, ". Nor does it survive "),
                     effects.size() > parts.size() ? ". --json lists further nodes" : "");
}

/// A running instance that the deploy takes away for `key`: itself, another replica, or one of a
/// service that `key` renames.
std::optional<InstanceKey> find_replaced(const State& before, const State& after,
                                         const InstanceKey& key) {
  const bool is_added = find_spec(before, key) == nullptr;
  const auto instances = stack_instances(before, key.stack);
  const auto found = std::ranges::find_if(instances, [&](const auto& old) {
    const NodeRow* node = find_node(before, old.second.node);
    if (!has_running_container(old.second.seen) || node == nullptr || !node->is_reachable ||
        !node->facts.has_engine || node->availability == Availability::drained) {
      return false;
    }
    const bool is_gone = !after.instances.contains(old.first);
    if (!is_added) return old.first == key || (old.first.service == key.service && is_gone);
    return is_gone && find_spec(before, old.first)->image == find_spec(after, key)->image;
  });
  return found == instances.end() ? std::nullopt : std::optional(found->first);
}

}  // namespace

const char* name_of(Loss::Cause cause) {
  switch (cause) {
    case Loss::Cause::quorum: return "quorum";
    case Loss::Cause::storage: return "storage";
    case Loss::Cause::data: return "data";
    case Loss::Cause::image: return "image";
    case Loss::Cause::placement: return "placement";
  }
  return "unknown";
}

State settled_state(State state, const std::string& stack) {
  if (state.lead.index == core::Index{}) state.lead.index = state.applied;
  state.stacks.at(stack).is_stopped = false;
  state.volume_jobs.clear();
  for (auto& [key, row] : state.volumes.rows) row.job = {};
  for (auto& [key, row] : stack_instances(state, stack)) {
    const NodeRow* node = find_node(state, row.node);
    const bool drains = node != nullptr && node->availability == Availability::drained;
    if (!is_completed(row) && (row.is_outdated || drains)) withdraw(state, key, row);
  }
  state.applied = next(state.applied);
  schedule_until_settled(state);
  return state;
}

core::Result<State> settled_state(State state, const DeployStack& command) {
  if (!container::apply(state, Command(command)).holds()) {
    return core::fail(core::Errc::conflict,
                      "stack " + command.name + " changed during this request; retry");
  }
  state.applied = next(state.applied);
  return settled_state(std::move(state), command.name);
}

core::Result<void> check_replacements(const State& before, const State& settled,
                                      const std::string& stack) {
  const auto refuse = [&stack](const std::string& service, const std::string& why) {
    return core::fail(core::Errc::conflict,
                      fmt::format("the stack was not changed, because service {}.{} would stop, "
                                  "and its replacement cannot run: {}. Correct that, or pass "
                                  "--force to stop the service anyway",
                                  stack, service, why));
  };
  std::optional<Board> board;
  for (const auto& [key, row] : stack_instances(settled, stack)) {
    if (row.node != core::NodeId{} || !is_wanted_up(settled, key, row)) continue;
    const std::optional<InstanceKey> old = find_replaced(before, settled, key);
    if (!old) continue;
    if (!board) board.emplace(settled);
    const Explanation why = explain(*board, key);
    if (!why.is_unschedulable) continue;
    return refuse(old->service,
                  old->service == key.service
                      ? why.text
                      : fmt::format("for the new service {}, {}", key.service, why.text));
  }
  for (const auto& [key, row] : stack_instances(before, stack)) {
    const ServiceSpec* service = find_spec(settled, key);
    const auto suits = [service](const auto& node) {
      return satisfies(node.first, node.second, service->constraints);
    };
    if (service != nullptr && service->is_global && has_running_container(row.seen) &&
        std::ranges::none_of(settled.nodes, suits)) {
      return refuse(key.service, "no node meets its constraints");
    }
  }
  return {};
}

std::set<std::string> local_images(const StackSpec& spec) {
  std::set<std::string> images;
  for (const auto& [name, service] : spec.services) {
    if (!is_pinned_image(service) || (service.pull_policy == "never" && service.image_id.empty())) {
      images.insert(image_of(service));
    }
  }
  return images;
}

Survival judge_survival(State settled, const std::string& stack,
                        const std::map<core::NodeId, Words>& lacked) {
  std::set<core::NodeId> hosts = nodes_in_use(settled, stack);
  if (hosts.size() > kMaxRehearsedNodes) {
    return {.survives = std::nullopt,
            .text = fmt::format("{} runs on more than {} nodes, so its failover was not checked",
                                stack, kMaxRehearsedNodes)};
  }
  for (auto& [id, node] : settled.nodes) {
    const auto images = lacked.find(id);
    if (images == lacked.end()) continue;
    Words& known = node.facts.lacked_images;
    known.insert(known.end(), images->second.begin(), images->second.end());
  }
  move_to_images(settled, stack);
  hosts = nodes_in_use(settled, stack);
  LossFinder finder(settled, stack);
  finder.find_unplaced();
  finder.find_port_conflicts();
  for (const auto& [id, node] : settled.nodes) {
    if (node.is_reachable && node.epoch != core::Epoch{}) {
      finder.find_losses_with(id, hosts.contains(id));
    }
  }
  Survival survival{.survives = std::nullopt, .losses = finder.take()};
  survival.survives = survival.losses.empty();
  survival.text = survival_text(stack, survival.losses, find_unreachable(settled) == nullptr);
  return survival;
}

}  // namespace container
