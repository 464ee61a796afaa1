#include "containers/service/leader.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <utility>

#include "base/core/encoding/codec.h"
#include "base/core/encoding/duration.h"
#include "base/ports/concurrency.h"
#include "containers/model/handover/handover.h"
#include "containers/model/network/floating_ip.h"
#include "containers/model/network/node_health.h"
#include "containers/model/quorum/timing.h"
#include "containers/model/schedule/full_disks.h"
#include "containers/model/schedule/schedule.h"
#include "containers/model/state/features.h"
#include "containers/model/state/voters.h"

namespace drivers {

using container::Command;
using container::ProbeAnswer;
using container::StatePtr;
using ports::PeerTopic;
using ports::Task;
using std::chrono::milliseconds;

namespace {

// In one go; the next look goes on.
constexpr std::size_t kMostCommands = 1000;
// If the other voters cannot win an election, resignations must not keep the cluster leaderless.
constexpr core::Time kResignationPause = std::chrono::seconds(15);
constexpr core::Time kGroupAgain = std::chrono::seconds(1);

}  // namespace

Leader::Leader(const ContainerNodePorts& ports, ContainerProposer& proposer, const Pulse& pulse,
               StorageFences& fences, Options options)
    : ports_(ports),
      proposer_(proposer),
      pulse_(pulse),
      fences_(fences),
      options_(std::move(options)),
      woken_(ports.executor) {}

bool Leader::is_leader(std::uint64_t term) const {
  const ports::Standing standing = ports_.consensus.standing();
  return standing.is_leader && standing.term == term;
}

Task<void> Leader::run() {
  for (;;) {
    const ports::Standing standing = ports_.consensus.standing();
    if (standing.is_leader && was_removed(*proposer_.view(), options_.node)) {
      // The log takes no lead of its own any more, and nobody else can have one before it goes.
      if (auto change = next_change()) co_await carry_out(std::move(*change));
    } else if (standing.is_leader && options_.life()) {
      co_await lead(standing.term);
      lead_.reset();
      handovers_.clear();
    }
    co_await ports::first_of(
        woken_.wait(), ports_.timers.sleep_until(ports_.timers.now() + container::kWatchInterval));
  }
}

Task<void> Leader::lead(std::uint64_t term) {
  const bool has_lead = co_await take_lead(term);
  if (!has_lead) co_return;
  log_line(fmt::format("this node became the leader in term {}", term));
  lead_ = std::make_shared<Lead>(term, ports_);
  co_await ports::first_of(listen(lead_), rule(lead_));
  log_line(fmt::format("this node is no longer the leader of term {}", term));
}

/// However long the log takes for what follows from it.
Task<void> Leader::listen(LeadPtr lead) {
  for (;;) {
    lead->tracker.look(ports_.timers.now());
    probe_all(lead);
    wake();  // Conclusions about silent nodes do not wait for the next tick of rule().
    co_await ports_.timers.sleep_until(ports_.timers.now() + container::kWatchInterval);
  }
}

/// Until another one leads.
Task<void> Leader::rule(LeadPtr lead) {
  while (is_leader(lead->term) && proposer_.view()->lead.term == lead->term) {
    // The wake-up that its own commands bring comes before it waits.
    const bool has_changed = co_await decide(lead);
    if (has_changed) continue;
    if (should_resign(*proposer_.view(), options_.node) &&
        ports_.timers.now() >= next_resignation_) {
      log_warning("this node's disk is full, so it hands the leadership over");
      next_resignation_ = ports_.timers.now() + kResignationPause;
      ports_.consensus.resign();
    }
    co_await ports::first_of(
        woken_.wait(), ports_.timers.sleep_until(ports_.timers.now() + container::kWatchInterval));
  }
}

/// The first entry of a lead; what the leader says after it names its index.
Task<bool> Leader::take_lead(std::uint64_t term) {
  while (is_leader(term)) {
    Command take = container::TakeLead{.life = *options_.life(), .term = term};
    const auto outcome = co_await proposer_.propose(std::move(take));
    if (outcome) co_return outcome->holds();
    co_await ports_.timers.sleep_until(ports_.timers.now() + container::kBeatInterval);
  }
  co_return false;
}

// ---- who is silent ---------------------------------------------------------------------------

/// C01. Each probe by itself: one that is not answered holds up no other.
void Leader::probe_all(const LeadPtr& lead) {
  const StatePtr view = proposer_.view();
  const core::Time now = ports_.timers.now();
  const core::Time interval = milliseconds(view->settings.probe_interval_ms);
  if (lead->probed && now - *lead->probed < interval) return;
  lead->probed = now;
  // An answer that comes later than this could not clear anybody any more.
  const core::Time patience = milliseconds(view->settings.node_timeout_ms);
  for (const auto& [node, row] : view->nodes) {
    ports::spawn(ports_.executor, probe(lead, node, patience));
  }
}

Task<void> Leader::probe(LeadPtr lead, core::NodeId node, core::Time patience) {
  const auto sent = lead->tracker.begin_probe(node, proposer_.view()->applied);
  core::Result<ProbeAnswer> answer = core::fail(core::Errc::unknown, "");
  if (node == options_.node) {
    answer = options_.probe();
  } else {
    const auto text = co_await ports_.peers.ask(node, PeerTopic::probe, std::string(), patience);
    answer = text ? core::decoded<ProbeAnswer>(*text) : std::unexpected(text.error());
  }
  if (answer) {
    lead->tracker.on_answer(node, sent, *answer);
  } else {
    lead->tracker.on_silence(node, answer.error().context);
  }
}

// ---- what follows from it --------------------------------------------------------------------

/// One look at the view and all that follows from it now. What the log does not take is found
/// missing with the next look. True: something was applied, from which more may follow.
Task<bool> Leader::decide(LeadPtr lead) {
  const StatePtr view = proposer_.view();
  const core::WallMs at_ms = ports_.timers.wall_now();
  std::vector<Command> commands;
  for (container::SetReachable& flag : plan_reachability(*view, lead->tracker, at_ms)) {
    const auto& log = flag.reachable ? log_line : log_warning;
    log(fmt::format("node {} {}", core::raw(flag.node),
                    flag.reachable ? "is reachable again" : "is unreachable"));
    commands.emplace_back(std::move(flag));
  }
  for (const container::SetSuspect& mark : plan_suspects(*view, lead->tracker)) {
    log_line(fmt::format(
        "node {} {}", core::raw(mark.node),
        mark.is_suspect ? "missed two probes; taking its instances out of load balancing"
                        : "responds to probes again; returning its instances to load balancing"));
    commands.emplace_back(mark);
  }
  // What is planned from a view is planned from it once.
  if (commands.empty() && lead->scheduled != view->applied) {
    lead->scheduled = view->applied;
    commands = plan_schedule(*view, at_ms);
    lead->is_updating = needs_updates(*view);
    if (!lead->is_updating) lead->updates = {};
  }
  if (commands.empty() && lead->is_updating) {
    commands = lead->updates.plan(*view, ports_.timers.now(), at_ms);
  }
  for (Command& giving_up : plan_handovers(*view, *lead)) {
    commands.push_back(std::move(giving_up));
  }
  for (Command& reclaiming : lead->drives.look(*view, ports_.timers.now(), at_ms)) {
    commands.push_back(std::move(reclaiming));
  }
  for (container::RemoveNode& removal : lead->joins.look(*view, ports_.timers.now(), at_ms)) {
    log_line(fmt::format("removing node {}, which joined the cluster but never started",
                         core::raw(removal.node)));
    commands.emplace_back(removal);
  }
  for (container::MoveInstance& move :
       lead->network_moves.look(*view, ports_.timers.now(), at_ms)) {
    log_warning(fmt::format("moving {} to node {}, because the cluster network is down on its node",
                            text_of(move.instance), core::raw(move.to)));
    commands.emplace_back(std::move(move));
  }
  // The rest follows from the view that has these.
  if (commands.size() > kMostCommands) commands.resize(kMostCommands);
  if (auto change = next_change(); change && !std::exchange(lead->is_changing_group, true)) {
    ports::spawn(ports_.executor, change_group(std::move(*change), lead));
  }
  const auto outcomes = co_await proposer_.propose_all(std::move(commands));
  if (!outcomes) lead->scheduled = {};
  const auto is_applied = [](const cmdlog::Outcome& outcome) {
    return outcome.verdict == cmdlog::Verdict::applied;
  };
  co_return outcomes&& std::any_of(outcomes->begin(), outcomes->end(), is_applied);
}

/// Rules Q26 and Q30. Without this term's own evidence nobody knows who was heard of.
std::vector<Command> Leader::plan_handovers(const container::State& view, Lead& lead) {
  handovers_.clear();
  const container::LeaderEvidence* evidence = pulse_.leading();
  if (evidence == nullptr || evidence->term() != lead.term) return {};
  container::Contacts contacts{
      .began = evidence->began(), .heard = evidence->contacts(), .unsure = {}};
  // It hears itself: what a leader whose machine goes off still runs is not over yet.
  contacts.heard[options_.node] = ports_.timers.now();
  for (const auto* nodes : {&view.nodes, &view.removed}) {
    for (const auto& [node, row] : *nodes) {
      if (row.facts.has_stuck_run) contacts.unsure.insert(node);
    }
  }
  container::HandoverPlan plan =
      plan_handover(view, contacts, ports_.timers.now(), ports_.timers.wall_now());
  fences_.advance(view, plan);
  for (auto& [run, wait] : plan.waits) {
    handovers_[run] = {.safe_in = wait.safe_in, .why = std::move(wait.why)};
  }
  if (auto move = plan_floating_ip(view, contacts, ports_.timers.now(), ports_.timers.wall_now())) {
    plan.commands.push_back(std::move(*move));
  }
  return std::move(plan.commands);
}

// ---- the log's group -------------------------------------------------------------------------

std::optional<container::GroupChange> Leader::next_change() const {
  std::vector<container::GroupMember> members;
  const auto progress = ports_.consensus.progress();
  const container::LeaderEvidence* evidence = pulse_.leading();
  for (const ports::Member& member : ports_.consensus.standing().members) {
    container::GroupMember known{.node = member.node, .is_voter = member.is_voter};
    for (const auto& one : progress) {
      if (one.node == member.node) known.behind = one.behind;
    }
    const auto answered = evidence != nullptr ? evidence->majority({member.node}) : std::nullopt;
    known.answers_beats = answered && ports_.timers.now() - *answered <= container::kRecent;
    members.push_back(known);
  }
  return plan_membership(*proposer_.view(), members, options_.node);
}

/// One change at a time, and beside all else: a promotion may take long (rule Q47).
Task<void> Leader::change_group(container::GroupChange change, LeadPtr lead) {
  co_await carry_out(std::move(change));
  lead->is_changing_group = false;
}

Task<void> Leader::carry_out(container::GroupChange change) {
  using Kind = container::GroupChange::Kind;
  core::Result<void> done;
  switch (change.kind) {
    case Kind::add: done = co_await ports_.consensus.add(change.node, change.address); break;
    case Kind::promote: done = co_await ports_.consensus.set_vote(change.node, true); break;
    case Kind::demote: done = co_await ports_.consensus.set_vote(change.node, false); break;
    case Kind::remove: done = co_await ports_.consensus.remove(change.node); break;
  }
  if (!done) {
    log_warning(fmt::format("cannot change the Raft membership of node {}, will retry: {}",
                            core::raw(change.node), done.error().context));
    co_await ports_.timers.sleep_until(ports_.timers.now() + kGroupAgain);
  } else if (change.kind == Kind::promote) {
    log_line(fmt::format("node {} has caught up and is now a voter", core::raw(change.node)));
  }
}

// ---- what others are told --------------------------------------------------------------------

container::News Leader::news() const {
  constexpr std::size_t kMostHandovers = 200;  // A beat has to be quick.
  container::News all;
  if (!lead_) return all;
  const StatePtr view = proposer_.view();
  const bool is_full = view->cluster.supports(container::feature::kFullNews);
  for (const auto& [node, row] : view->nodes) {
    all.probes.push_back({.node = node,
                          .answered_ago_ms = core::ms_of(lead_->tracker.silence(node)),
                          .problem = lead_->tracker.problem(node),
                          .is_fenced = lead_->tracker.is_fenced(node),
                          .is_unheard = is_full && !lead_->tracker.has_answered(node)});
  }
  for (const auto& [run, handover] : handovers_) {
    if (!is_full || all.handovers.size() == kMostHandovers) break;
    all.handovers.push_back(
        {.run = run, .safe_in_ms = core::ms_of(handover.safe_in), .why = handover.why});
  }
  return all;
}

}  // namespace drivers
