#include <fmt/format.h>

#include <utility>

#include "containers/model/apply/generation.h"
#include "containers/model/roster/emergency.h"
#include "containers/service/kept_state.h"
#include "sim/base/draw.h"
#include "sim/containers/container_run.h"

namespace sim {

using container::StatePtr;
using container::Witness;
using std::chrono::milliseconds;
using std::chrono::seconds;

namespace {

constexpr core::Time kLookForOthers = milliseconds(500);

/// As an operator does who has a token from there: the node may join again.
ports::Task<void> let_in(drivers::ContainerNode& node, container::AddNode again,
                         container::IssueToken token) {
  const auto issued = co_await node.propose(std::move(token));
  if (issued && issued->holds()) (void)co_await node.propose(std::move(again));
}

}  // namespace

/// The worst that an operator can do: all others may be well, and only this node does not know.
void ContainerRun::emergency_mishap(ContainerHost& host, core::Time for_) {
  note(name_of(host) + " is cut off");
  net_.set_isolated(host.id(), true);
  after(for_, [this, id = host.id()] { net_.set_isolated(id, false); });
  after(draw_time(chance_, milliseconds(0), for_), [this, &host] { take_over(host); });
}

/// `clouduler emergency`, and a start of the daemon.
void ContainerRun::take_over(ContainerHost& host) {
  if (host.daemon() == nullptr || host.is_suspended()) return;
  const auto log = host.raft().read_kept_log();
  CHECK(log);
  const auto kept = drivers::replay(log->snapshot, log->entries);
  CHECK(kept);
  const container::State& view = kept->state;
  std::vector<Witness> witnesses;
  std::map<core::NodeId, std::string> members;
  for (const auto& other : hosts_) {
    members[other->id()] = name_of(*other);
    const auto row = view.nodes.find(other->id());
    if (other->id() == host.id() || row == view.nodes.end()) continue;
    if (row->second.role != container::NodeRole::voter) continue;
    const bool answers = other->is_awake() && other->generation() == host.generation() &&
                         net_.reaches(host.id(), other->id()) &&
                         net_.reaches(other->id(), host.id());
    witnesses.push_back({.node = other->id(), .answers = answers, .applied = {}, .problem = {}});
  }
  if (!check_emergency(view, host.id(), witnesses)) return;
  host.kill_daemon();
  container::State state = begin_generation(
      view,
      {.survivor = host.id(), .learners_follow = chance_.chance(70), .at_ms = timers_.wall_now()});
  const std::uint64_t number = state.cluster.generation;
  note(fmt::format("{}: an operator has it take the cluster over, into generation {}",
                   name_of(host), number));
  count("emergency");
  CHECK(generations_.insert(number).second);  // No two emergencies begin the same one.
  host.enter(number, std::move(members), drivers::snapshot_of({std::move(state), kept->checksum}));
  host.start_daemon();
}

/// Nodes that hear each other notice whose certificate is of a later generation.
void ContainerRun::look_for_later_generations() {
  world_.at(world_.now() + kLookForOthers, [this] { look_for_later_generations(); });
  for (const auto& host : hosts_) {
    for (const auto& other : hosts_) {
      const bool hears = host->is_awake() && other->is_awake() &&
                         net_.reaches(host->id(), other->id()) &&
                         net_.reaches(other->id(), host->id());
      if (hears && host->generation() < other->generation()) meet(*host, *other);
    }
  }
}

void ContainerRun::meet(ContainerHost& host, ContainerHost& later) {
  host.daemon()->give_up("it was left behind");
  const StatePtr view = later.daemon()->view();
  const auto row = view->nodes.find(host.id());
  if (row == view->nodes.end() || !on_their_way_.insert(host.id()).second) return;
  const core::Time soon = world_.now() + draw_time(chance_, milliseconds(10), seconds(5));
  if (!is_left_behind(*view, row->second)) {
    world_.at(soon, [this, &host, number = later.generation()] { follow(host, number); });
    return;
  }
  const std::string token = fmt::format("again {}", world_.now().count());
  const core::WallMs at_ms = timers_.wall_now();
  world_.spawn(later.id(), let_in(*later.daemon(),
                                  container::AddNode{.token_hash = token,
                                                     .name = row->second.name,
                                                     .address = row->second.facts.address,
                                                     .key = row->second.key,
                                                     .at_ms = at_ms},
                                  container::IssueToken{.hash = token,
                                                        .role = container::NodeRole::voter,
                                                        .expires_ms = at_ms + 60'000}));
  world_.at(soon, [this, id = host.id()] { on_their_way_.erase(id); });
}

void ContainerRun::follow(ContainerHost& host, std::uint64_t generation) {
  on_their_way_.erase(host.id());
  if (!host.is_awake() || host.generation() >= generation) return;
  note(fmt::format("{} follows into generation {}", name_of(host), generation));
  count("followed");
  host.kill_daemon();
  std::map<core::NodeId, std::string> members;
  for (const auto& other : hosts_) members[other->id()] = name_of(*other);
  host.enter(generation, std::move(members), std::nullopt);
  host.start_daemon();
}

}  // namespace sim
