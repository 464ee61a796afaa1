#include "containers/model/schedule/rebalance.h"

#include <fmt/format.h>

#include <algorithm>
#include <optional>
#include <set>
#include <tuple>
#include <utility>

#include "containers/model/placement/claim_rules.h"
#include "containers/model/placement/constraints.h"
#include "containers/model/reconcile/instance_volumes.h"
#include "containers/model/rollout/rollout.h"
#include "containers/model/schedule/filters.h"
#include "containers/model/schedule/spread.h"
#include "containers/model/schedule/unit.h"
#include "containers/model/spec/groups.h"
#include "containers/model/spec/parts.h"
#include "containers/model/volumes/volume_placement.h"

namespace container {
namespace {

bool is_run_to_completion(const StackRow& stack, const std::string& name) {
  const ServiceSpec& service = stack.spec.services.at(name);
  if (service.is_job || service.runs_once || stack.cause.kind == DeployCause::Kind::run) {
    return true;
  }
  return std::ranges::any_of(stack.spec.services, [&name](const auto& other) {
    return std::ranges::any_of(other.second.depends_on, [&name](const Dependency& dependency) {
      return dependency.service == name && dependency.until == AwaitUntil::completed;
    });
  });
}

/// Whether the mount would show other files on another node. Unlike a failover, a rebalance is
/// optional, so read-only mounts count too.
bool shows_local_files(const NodeRow& node, const Mount& mount) {
  if (mount.kind == MountKind::drive) {
    const auto drive = node.facts.drives.find(mount.source);
    return drive == node.facts.drives.end() || !drive->second.is_replicated;
  }
  const bool is_time_zone = mount.source == "/etc/localtime" || mount.source == "/etc/timezone";
  return mount.kind == MountKind::bind && !is_time_zone && !is_of_the_machine(mount.source);
}

bool has_data_on(const NodeRow& node, const InstanceKey& key, const ServiceSpec& service) {
  const auto is_local = [&node](const Mount& mount) { return shows_local_files(node, mount); };
  const auto is_its = [&key](const InstanceVolume& volume) {
    return volume.instance == key && !volume.is_detached;
  };
  // A full list may have left out this instance's volume.
  return is_tied(service) || std::ranges::any_of(service.mounts, is_local) ||
         std::ranges::any_of(node.facts.volumes, is_its) ||
         node.facts.volumes.size() >= kMaxReportedVolumes;
}

/// Why a placed instance must stay on its node, regardless of its group; empty if it can move.
std::string reason_to_stay(const State& state, const InstanceKey& key, const InstanceRow& row) {
  const StackRow& stack = state.stacks.at(key.stack);
  const ServiceSpec& service = stack.spec.services.at(key.service);
  const NodeRow& node = state.nodes.at(row.node);
  if (service.is_global) return "its service is global";
  if (is_run_to_completion(stack, key.service)) return "it is a job or a one-off run";
  if (has_data_on(node, key, instance_spec(state, key))) return "it has data on its node";
  if (key.slot == 1 && is_host_bound(stack.spec, service)) {
    return "it works only beside other services of its stack";
  }
  if (!takes_work(node)) return "its node is not active";
  if (row.is_outdated || find_open_update(stack, key.service) != nullptr) {
    return "its service is being updated";
  }
  return row.seen.state == RunState::running ? "" : "it is not running";
}

class Rebalancer {
 public:
  explicit Rebalancer(const State& state) : state_(state), board_(state) {
    std::vector<bool> is_visited(board_.slots().size());
    for (std::uint32_t index = 0; index < board_.services().size(); ++index) {
      const ServiceSlots& service = board_.services()[index];
      for (std::uint32_t slot = service.first; slot < service.end; ++slot) {
        const Slot& at = board_.slots()[slot];
        if (is_visited[slot] || at.seat == kNowhere || is_completed(*at.row)) continue;
        const Unit unit = unit_of(board_, {slot, index});
        for (const Member& member : unit.placed) is_visited[member.slot] = true;
        add_group(unit);
      }
    }
  }

  RebalancePlan plan() {
    RebalancePlan plan;
    while (const std::optional<Choice> choice = best_choice()) {
      plan.is_truncated = plan.moves.size() == kMaxRebalanceMoves;
      if (plan.is_truncated) break;
      plan.moves.push_back(carry_out(*choice->group, choice->seat));
    }
    plan.pinned = pinned_;
    return plan;
  }

  /// Carries out a move of an earlier plan on the board. Returns why it is stale, or empty.
  std::string replay(const RebalanceMove& move) {
    if (const auto why = pinned_.find(move.instance); why != pinned_.end()) return why->second;
    const auto group = std::ranges::find_if(groups_, [&](const Group& one) {
      return !one.has_moved && *slot_of(one.members.front()).key == move.instance;
    });
    if (group == groups_.end()) return "it was removed, stopped or regrouped";
    const std::vector<std::uint32_t> seats = better_seats(*group);
    const std::uint32_t seat = board_.seat_of(move.to);
    if (std::ranges::find(seats, seat) == seats.end()) {
      return "the move is no longer possible or no longer improves the balance";
    }
    const RebalanceMove actual = carry_out(*group, seat);
    if (actual.epoch != move.epoch || actual.from != move.from) return "it was replaced or moved";
    if (actual.with != move.with) return "other instances would now move with it";
    for (const std::string& service : actual.interrupts) {
      if (std::ranges::find(move.interrupts, service) != move.interrupts.end()) continue;
      return "the move would now interrupt " + service;
    }
    return "";
  }

 private:
  /// Instances that can move, and only together.
  struct Group {
    std::vector<Member> members;
    std::uint32_t seat = kNowhere;
    std::vector<InstanceKey> instances = {};  // Also those that have completed.
    Need need = {};
    Words interrupts = {};
    bool has_moved = false;
  };

  struct Choice {
    Group* group = nullptr;
    std::uint32_t seat = kNowhere;
    /// The differences in the service's instances and in all instances between the two nodes,
    /// whether the move causes no interruption, and the negated size of the group.
    std::tuple<std::int64_t, std::int64_t, bool, std::int64_t> benefit;
  };

  const Slot& slot_of(Member member) const { return board_.slots()[member.slot]; }
  const ServiceSlots& service_of(Member member) const { return board_.services()[member.service]; }

  bool is_interrupted_by_move(Member member) const {
    const ServiceSlots& service = service_of(member);
    for (std::uint32_t other = service.first; other < service.end; ++other) {
      const Slot& slot = board_.slots()[other];
      const bool serves = slot.seat != kNowhere && slot.row->seen.state == RunState::running &&
                          board_.seats()[slot.seat].row->is_reachable;
      if (other != member.slot && serves) return false;
    }
    const Slot& slot = slot_of(member);
    const UpdatePace pace = pace_of(state_.stacks.at(*service.stack), *service.name);
    return !starts_first(state_, *slot.key, *slot.row, *service.spec, pace);
  }

  /// Adds the unit to `groups_` if it can move, and otherwise its instances to `pinned_`.
  void add_group(const Unit& unit) {
    Group group{.members = unit.placed, .seat = unit.seat};
    std::string obstacle;
    if (!unit.waiting.empty() || !unit.apart.empty()) obstacle = "its group is being placed";
    for (const InstanceKey& key : beside(state_, *slot_of(unit.placed.front()).key)) {
      const ServiceSpec service = instance_spec(state_, key);
      group.instances.push_back(key);
      const auto row = state_.instances.find(key);
      if (row == state_.instances.end()) continue;
      const bool is_active = row->second.node != core::NodeId{} && !is_completed(row->second);
      const std::string why = is_active ? reason_to_stay(state_, key, row->second) : "";
      if (!why.empty()) pinned_[key] = why;
      if (find_one_off_member(state_, key)) obstacle = "a one-off run uses its volumes";
      if (!why.empty() || is_tied(service)) obstacle = "it must stay with " + text_of(key);
    }
    if (!obstacle.empty()) {
      for (const Member& member : unit.placed) pinned_.emplace(*slot_of(member).key, obstacle);
      return;
    }
    for (const Member& member : unit.placed) {
      const ServiceSlots& service = service_of(member);
      add(group.need, board_, *service.spec, slot_of(member));
      if (is_interrupted_by_move(member)) {
        group.interrupts.push_back(*service.stack + "." + *service.name);
      }
    }
    groups_.push_back(std::move(group));
  }

  void put(const Group& group, std::uint32_t seat) {
    for (const Member& member : group.members) {
      board_.move(member.slot, *service_of(member).spec, seat);
    }
  }

  bool can_run_on(const Group& group, const Seat& seat) const {
    const auto has_its_drives = [&](const InstanceKey& instance) {
      return find_missing_drive(state_, instance, *seat.row).empty();
    };
    return fits(lasting_filters(), group.need, seat) && fits(present_filters(), group.need, seat) &&
           may_have_images(group.need, seat) &&
           std::ranges::all_of(group.instances, has_its_drives);
  }

  /// The seats that are better than the group's own for one of its services and worse for none,
  /// with the best one first.
  std::vector<std::uint32_t> better_seats(const Group& group) {
    put(group, kNowhere);
    std::vector<Spread> spreads;
    spreads.reserve(group.members.size());
    for (const Member& member : group.members) spreads.emplace_back(board_, service_of(member));
    std::vector<std::uint32_t> seats;
    for (std::uint32_t seat = 0; seat < board_.seats().size(); ++seat) {
      const auto gains = [&](const Spread& spread) { return spread.is_better(seat, group.seat); };
      const auto loses = [&](const Spread& spread) {
        return !spread.has_room(seat) || spread.is_better(group.seat, seat);
      };
      if (std::ranges::none_of(spreads, gains) || std::ranges::any_of(spreads, loses) ||
          !can_run_on(group, board_.seats()[seat])) {
        continue;
      }
      seats.push_back(seat);
      if (spreads.front().is_better(seat, seats.front())) std::swap(seats.front(), seats.back());
    }
    put(group, group.seat);
    return seats;
  }

  std::optional<Choice> best_choice() {
    std::optional<Choice> best;
    // Replicas of a service on one node are interchangeable, so only the last one is considered.
    std::set<std::pair<std::uint32_t, std::uint32_t>> considered;
    for (auto group = groups_.rbegin(); group != groups_.rend(); ++group) {
      if (group->has_moved) continue;
      const Member first = group->members.front();
      const auto size = static_cast<std::int64_t>(group->members.size());
      if (size == 1 && !considered.emplace(first.service, group->seat).second) continue;
      const std::vector<std::uint32_t> seats = better_seats(*group);
      if (seats.empty()) continue;
      const std::uint32_t to = seats.front();
      const std::vector<std::uint32_t> replicas = board_.count(service_of(first));
      const Choice choice{.group = &*group,
                          .seat = to,
                          .benefit = {std::int64_t{replicas[group->seat]} - replicas[to],
                                      std::int64_t{board_.seats()[group->seat].instances} -
                                          board_.seats()[to].instances,
                                      group->interrupts.empty(), -size}};
      if (!best || choice.benefit > best->benefit) best = choice;
    }
    return best;
  }

  RebalanceMove carry_out(Group& group, std::uint32_t seat) {
    const Slot& first = slot_of(group.members.front());
    RebalanceMove move{.instance = *first.key,
                       .epoch = first.row->epoch,
                       .from = board_.seats()[group.seat].id,
                       .to = board_.seats()[seat].id,
                       .interrupts = group.interrupts};
    for (std::size_t i = 1; i < group.members.size(); ++i) {
      move.with.push_back(*slot_of(group.members[i]).key);
    }
    put(group, seat);
    group.seat = seat;
    group.has_moved = true;
    return move;
  }

  const State& state_;
  Board board_;
  std::vector<Group> groups_;
  std::map<InstanceKey, std::string> pinned_;
};

}  // namespace

RebalancePlan plan_rebalance(const State& state) {
  return Rebalancer(state).plan();
}

core::Result<void> check_rebalance(const State& state, const std::vector<RebalanceMove>& moves) {
  Rebalancer rebalancer(state);
  for (const RebalanceMove& move : moves) {
    const std::string why = rebalancer.replay(move);
    if (why.empty()) continue;
    return core::fail(core::Errc::conflict,
                      fmt::format("the plan is stale at {}: {}; run `clouduler cluster rebalance` "
                                  "again for a new plan",
                                  text_of(move.instance), why));
  }
  return {};
}

}  // namespace container
