#include "sim/containers/container_run.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>
#include <utility>

#include "containers/model/apply/check_state.h"
#include "containers/model/reconcile/labels.h"
#include "containers/model/schedule/explain.h"
#include "containers/model/state/format.h"
#include "sim/base/draw.h"
#include "sim/containers/rollout/rollout_judge.h"

namespace sim {

using container::RunState;
using container::StatePtr;
using std::chrono::milliseconds;
using std::chrono::seconds;

namespace {

constexpr std::size_t kLinesKept = 80;
// With all well again: until everything runs that can. A node that was away for long may have to
// wait for a back-off.
constexpr core::Time kAtRest = seconds(150);
constexpr core::Time kFounded = seconds(60);

ports::Task<bool> propose_on(drivers::ContainerNode& node, container::Command command) {
  const auto outcome = co_await node.propose(std::move(command));
  co_return outcome && outcome->holds();
}

}  // namespace

ContainerRun::ContainerRun(std::uint64_t seed, const ContainerRunOptions& options)
    : world_(seed), options_(options), chance_(seed + 1), net_(timers_, world_.random()) {
  if (options_.has_storage_fence) storage_.drives = {"shared"};
  for (std::size_t i = 0; i < options_.nodes; ++i) make_host(i);
  if (options_.has_unsupported_host) hosts_.back()->network().missing = "nft is not installed";
  network_judge_.emplace(world_, hosts_);
}

std::string ContainerRun::name_of(const ContainerHost& host) const {
  return fmt::format("node {}", core::raw(host.id()));
}

void ContainerRun::note(const std::string& line) {
  lines_.push_back(fmt::format("{} us: {}", world_.now().count(), line));
  if (options_.prints) fmt::print(stderr, "{}\n", lines_.back());
  if (lines_.size() > kLinesKept) lines_.pop_front();
}

std::string ContainerRun::log_tail() const {
  std::string all;
  for (const std::string& line : lines_) all += line + "\n";
  return all;
}

// ---- the cluster -----------------------------------------------------------------------------

void ContainerRun::make_host(std::size_t index) {
  const core::NodeId id{static_cast<std::uint32_t>(index + 1)};
  drivers::ContainerNodeOptions node;
  node.node = id;
  node.cluster = identity_;
  node.facts.address = fmt::format("node-{}:8421", index + 1);
  node.facts.labels["zone"] = index % 2 == 0 ? "a" : "b";
  node.first_peers[core::NodeId{1}] = "node-1:8421";
  node.proposer.snapshot_entries = 10 + chance_.below(200);
  node.proposer.kept_entries = chance_.below(50);
  node.proposer.seed = chance_.next();
  if (index == 0) {
    node.founding = container::FoundCluster{.identity = identity_,
                                            .label = "simulated",
                                            .node = "n1",
                                            .address = node.facts.address,
                                            .key = "key-1",
                                            .at_ms = timers_.wall_now(),
                                            .format_level = options_.format_level};
    if (options_.starts_with_network) node.founding->network = first_network_settings();
  }
  const bool has_guard = index + options_.without_guard < options_.nodes || index == 0;
  ContainerWorld shared{world_, net_, raft_judge_, &marks_};
  shared.contents = &contents_;
  shared.lan = &lan_;
  shared.storage = &storage_;
  auto host = std::make_unique<ContainerHost>(shared, std::move(node), has_guard);
  auto& drives = drives_[id];
  if (index < 4) drives["shared"] = {.path = "/replicated", .is_replicated = true, .id = "s1"};
  if (index % 2 == 0) drives["fast"] = {.path = "/fast", .is_replicated = false, .id = ""};
  host->files().mounted = drives;
  if (options_.has_managed_drive) host->drives().manage("shared");
  SimMachine& machine = host->machine();
  machine.registry = {"good", "stubborn", "job", "crash"};
  machine.keeps_containers = index % 2 == 0;
  machine.programs["stubborn"].ignores_signals = true;
  machine.programs["job"].ends_after = milliseconds(700);
  machine.programs["crash"].ends_after = milliseconds(300);
  machine.programs["crash"].exit_code = 1;
  add_rollout_images(machine);
  host->set_engine_faults({.lost_answers = options_.lost_engine_answers});
  host->log_line = [this, id](const std::string& line) {
    note(fmt::format("node {}: {}", core::raw(id), line));
  };
  host->on_fatal = [this, id](const core::Error& error) {
    if (unwanted_.contains(id) && !newest_view()->nodes.contains(id)) return;
    broken_ = fmt::format("node {} cannot go on: {}", core::raw(id), error.context);
  };
  host->reads_status = index == 0;
  host->watches_health = options_.checks_problems;
  if (options_.checks_problems) host->webhooks = &receivers_;
  tune_log(*host);
  hosts_.push_back(std::move(host));
}

/// With snapshots every few entries, so that who was away needs one.
void ContainerRun::tune_log(ContainerHost& host) {
  adapters::RaftOptions& raft = host.raft().options;
  raft.snapshot_entries = static_cast<unsigned>(5 + chance_.below(100));
  raft.kept_entries = static_cast<unsigned>(1 + chance_.below(20));
  raft.answer_timeout = options_.answer_timeout;
  if (hosts_.empty()) raft.election_timeout = options_.first_election_timeout;
  host.raft().longest_write = options_.longest_write;
  host.on_log_fatal = [this, &host](const std::string& why) {
    if (why.find("I/O error") != std::string::npos) return count("write failed");
    broken_ = fmt::format("the log of {} cannot go on: {}", name_of(host), why);
  };
}

bool ContainerRun::propose_now(container::Command command) {
  drivers::ContainerNode* first = hosts_.front()->daemon();
  return world_.run(hosts_.front()->id(), propose_on(*first, std::move(command)));
}

/// As `init` and `join` do, while all is well.
void ContainerRun::found_cluster() {
  hosts_.front()->start_daemon();
  const auto is_up = [this](std::size_t index) {
    const auto view = hosts_.front()->daemon()->view();
    const auto row = view->nodes.find(core::NodeId{static_cast<std::uint32_t>(index + 1)});
    return row != view->nodes.end() && row->second.epoch != core::Epoch{};
  };
  CHECK(world_.run_until([&] { return is_up(0); }, kFounded));
  for (std::size_t i = 1; i < hosts_.size(); ++i) {
    const std::string name = fmt::format("n{}", i + 1);
    const auto role =
        i < options_.voters ? container::NodeRole::voter : container::NodeRole::learner;
    CHECK(propose_now(container::IssueToken{
        .hash = name, .role = role, .expires_ms = timers_.wall_now() + 60'000}));
    CHECK(propose_now(container::AddNode{.token_hash = name,
                                         .name = name,
                                         .address = name + ":8421",
                                         .key = "key-" + name,
                                         .at_ms = timers_.wall_now()}));
    hosts_[i]->start_daemon();
    if (world_.run_until([&] { return is_up(i); }, kFounded)) continue;
    broken_ = name + " does not join";
    return;
  }
  CHECK(propose_now(
      container::SetFailoverSettings{.settings = options_.settings, .at_ms = timers_.wall_now()}));
  if (options_.starts_with_network) {
    for (container::Command& command : edge_commands()) CHECK(propose_now(std::move(command)));
  }
  CHECK(propose_now(container::DeployStack{.name = "stack0",
                                           .spec = draw_stack("stack0"),
                                           .source = {},
                                           .variables = {},
                                           .at_ms = timers_.wall_now()}));
}

std::string ContainerRun::run() {
  found_cluster();
  if (!broken_.empty()) return broken_;
  world_.run_for(seconds(5));
  for (const auto& from : hosts_) {
    for (const auto& to : hosts_) {
      net_.faults(from->id(), to->id()).lost = options_.lost_messages;
      net_.faults(from->id(), to->id()).doubled = options_.doubled_messages;
    }
  }
  schedule_mishap();
  schedule_wish();
  schedule_rollout_event();
  if (options_.has_network) schedule_network_event();
  if (options_.has_drive_faults) schedule_drive_fault();
  watch_network();
  look_for_later_generations();
  const core::Time end = world_.now() + options_.length;
  while (world_.now() < end && broken_.empty()) {
    world_.run_for(seconds(1));
    count_events();
    judge();
  }
  if (broken_.empty()) broken_ = settle();
  if (broken_.empty() && options_.checks_problems) broken_ = check_problems();
  count_events();
  network_judge_->look();
  judge();
  for (const auto& [what, times] : network_judge_->reached()) reached_[what] += times;
  reached_["two containers of an instance"] += count_overlaps(hosts_);
  reached_["election"] += raft_judge_.elections() - 1;
  reached_["snapshot installed"] += raft_judge_.installations();
  return broken_;
}

void ContainerRun::judge() {
  if (broken_.empty()) broken_ = raft_judge_.breach();
  if (broken_.empty()) broken_ = network_judge_->breach();
  if (broken_.empty()) broken_ = find_second_start(hosts_);
  if (broken_.empty()) broken_ = find_overlap_with_storage(hosts_);
  if (broken_.empty() && options_.has_storage_fence) broken_ = find_late_write(hosts_, "shared");
  // Prompt handover allows two writers by definition.
  if (options_.settings.handover == container::Handover::prompt) return;
  if (broken_.empty()) broken_ = find_two_writers(hosts_, world_.now());
}

StatePtr ContainerRun::newest_view() {
  static const StatePtr kNone = std::make_shared<container::State>();
  StatePtr newest = kNone;
  for (const auto& host : hosts_) {
    if (host->daemon() == nullptr) continue;
    const StatePtr view = host->daemon()->view();
    if (view->applied > newest->applied) newest = view;
  }
  return newest;
}

void ContainerRun::count_events() {
  const StatePtr view = newest_view();
  for (const container::EventRow& event : view->events) {
    if (event.index > counted_) count(event.what);
  }
  counted_ = std::max(counted_, view->applied);
  count_rollouts(*view);
}

// ---- what must hold in the end ---------------------------------------------------------------

std::string ContainerRun::settle() {
  heal();
  core::Time end = world_.now() + kAtRest;
  if (!generations_.empty()) {
    end += milliseconds(container::drive_timeout_ms_of(options_.settings));
  }
  core::Time calm_since = world_.now();
  while (world_.now() < end && broken_.empty()) {
    // One that was being turned off when all was healed goes off after that.
    for (const auto& host : hosts_) host->restore_power();
    // So may a drain be carried out that had waited for a leader.
    const StatePtr view = newest_view();
    for (const auto& [id, row] : view->nodes) {
      if (row.availability == container::Availability::active) continue;
      propose(container::SetAvailability{.node = id,
                                         .availability = container::Availability::active,
                                         .at_ms = timers_.wall_now()});
    }
    vouch_for_removed(*view);
    restore_fenced_machines();
    repair_app(*view);
    world_.run_for(milliseconds(500));
    if (!unrest().empty()) calm_since = world_.now();
    if (world_.now() - calm_since >= seconds(3)) return container::check_state(*newest_view());
  }
  for (const auto& host : hosts_) note(name_of(*host) + ": " + host->describe_log());
  return broken_.empty() ? "not at rest: " + unrest() : broken_;
}

std::string ContainerRun::unrest() {
  const StatePtr view = newest_view();
  if (view->last_node < hosts_.size()) return "nobody knows all nodes";
  for (const auto& host : hosts_) {
    if (unwanted_.contains(host->id()) && !view->nodes.contains(host->id())) continue;
    if (host->daemon() == nullptr) return name_of(*host) + " is down";
    const auto& fence = host->daemon()->reconciler().fence();
    if (fence.state() != container::FenceState::open) {
      return name_of(*host) + " is fenced: " + fence.because();
    }
    const container::NodeRow& row = view->nodes.at(host->id());
    if (!row.is_reachable) return name_of(*host) + " counts as unreachable";
    if (row.availability != container::Availability::active) return name_of(*host) + " is drained";
    if (row.settings != view->settings_version) return name_of(*host) + " keeps to old settings";
    for (const auto& [name, drive] : drives_.at(host->id())) {
      if (!row.facts.drives.contains(name)) return name_of(*host) + " cannot use drive " + name;
    }
    if (std::string vote = find_unsettled_vote(*host, *view); !vote.empty()) return vote;
  }
  if (!view->leaving.empty()) {
    std::string text = text_of(view->leaving.begin()->first.instance) + " is still leaving";
    const container::Board board(*view);
    for (const auto& [key, row] : view->instances) {
      if (row.node != core::NodeId{} || is_completed(row)) continue;
      text += fmt::format("; {}: {}", text_of(key), explain(board, key).text);
    }
    return text;
  }
  std::string problem = find_unplaced(*view);
  if (problem.empty()) problem = find_unfinished_update(*view, "crash");
  return problem.empty() ? find_network_unrest(hosts_, *view, "crash") : problem;
}

/// Each member has to know the log's group as the roster has it.
std::string ContainerRun::find_unsettled_vote(ContainerHost& host, const container::State& view) {
  std::map<core::NodeId, bool> wanted;
  std::map<core::NodeId, bool> known;
  for (const auto& [id, row] : view.nodes) wanted[id] = row.role == container::NodeRole::voter;
  for (const ports::Member& member : host.consensus().standing().members) {
    known[member.node] = member.is_voter;
  }
  return known == wanted ? "" : name_of(host) + " knows other voters than the roster has";
}

/// Exactly what the view says has to run, on exactly those machines.
std::string ContainerRun::find_unplaced(const container::State& view) {
  std::set<container::Run> running;
  for (const auto& host : hosts_) {
    for (const SimMachine::Span& span : host->machine().spans()) {
      if (span.ended) continue;
      const container::Run run = container::from_labels(span.config.labels).run;
      const auto row = view.instances.find(run.instance);
      const bool belongs = row != view.instances.end() && row->second.node == host->id() &&
                           row->second.epoch == run.epoch;
      if (!belongs) return text_of(run.instance) + " runs where it should not: " + name_of(*host);
      running.insert(run);
    }
  }
  for (const auto& [key, row] : view.instances) {
    if (key.service == "crash" || is_completed(row)) continue;
    // A one-off run that a fault interrupted must be reported as failed.
    if (find_spec(view, key)->runs_once && row.seen.state == RunState::failed) continue;
    if (row.node == core::NodeId{}) {
      return text_of(key) + " waits for a node: " + explain(container::Board(view), key).text;
    }
    if (row.is_outdated) return text_of(key) + " runs as it did before the last deploy";
    if (!running.contains({key, row.epoch})) return text_of(key) + " does not run: " + row.seen.why;
    if (row.seen.state != RunState::running) {
      return fmt::format("{} is told to be {}", text_of(key), container::name_of(row.seen.state));
    }
  }
  return {};
}

}  // namespace sim
