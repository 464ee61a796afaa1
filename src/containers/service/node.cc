#include "containers/service/node.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <utility>

#include "base/core/encoding/codec.h"
#include "base/core/encoding/duration.h"
#include "containers/model/drives/mounts.h"
#include "containers/model/placement/drives.h"
#include "containers/model/reconcile/withheld_runs.h"
#include "containers/model/state/features.h"
#include "containers/model/state/format.h"
#include "containers/service/runtime/retagged_images.h"
#include "containers/service/uploads/deploy_uploads.h"

namespace drivers {

using container::Command;
using container::FenceState;
using container::StatePtr;
using core::Errc;
using core::Result;
using ports::PeerTopic;
using ports::Task;
using std::chrono::milliseconds;
using std::chrono::seconds;

namespace {

constexpr core::Time kAskEngineAgain = seconds(1);
constexpr core::Time kPullPollTimeout = seconds(5);
constexpr core::Time kRetagCheckTimeout = seconds(10);
constexpr core::Time kReportAgain = milliseconds(500);

// A machine that goes off waits for so long for a leader, and beyond the graces of what runs on it.
constexpr core::Time kStepDownPatience = seconds(5);
constexpr core::Time kStepDownLook = milliseconds(50);

}  // namespace

ContainerNode::ContainerNode(ContainerNodePorts ports, ContainerNodeOptions options)
    : ports_(std::move(ports)),
      options_(std::move(options)),
      proposer_(ports_.executor, ports_.log, ports_.timers, options_.proposer),
      pulse_(ports_, options_.node, [this] { return proposer_.view(); }),
      requests_(ports_.peers, options_.node, [this] { return proposer_.view(); }),
      clock_(ports_.timers, requests_, options_.node, [this] { return proposer_.view(); }),
      uploads_(ports_, requests_, options_.node, [this] { return proposer_.view(); }),
      volumes_(ports_, proposer_, requests_, [this] { return registration_.life(); }),
      images_(ports_.engine),
      network_(ports_, options_.node, [this] { return proposer_.view(); }),
      balancer_exit_(ports_, requests_, network_, options_.node,
                     [this] { return proposer_.view(); }),
      drives_(ports_, requests_, options_.node),
      mounts_(ports_, proposer_, [this] { return registration_.life(); }),
      fences_(ports_, requests_, [this] { return proposer_.view(); }),
      reconciler_(
          ports_, images_, network_, drives_, mounts_, volumes_,
          {.node = options_.node, .cluster = options_.cluster, .generation = options_.generation},
          [this] { return proposer_.view(); }),
      floating_ip_(ports_, proposer_,
                   {.node = options_.node,
                    .life = [this] { return registration_.life(); },
                    .fence = [this]() -> const container::Fence& { return reconciler_.fence(); }}),
      registration_(
          ports_, proposer_,
          {.node = options_.node,
           .founding = options_.founding,
           .facts = [this] { return facts(); },
           .is_ready =
               [this] {
                 return reconciler_.has_engine() && network_.is_ready() && drives_.has_probed();
               },
           .keeps_to_settings =
               [this] {
                 return reconciler_.keeps_to_settings() && floating_ip_.keeps_to_settings();
               }}),
      leader_(ports_, proposer_, pulse_, fences_,
              {.node = options_.node,
               .life = [this] { return registration_.life(); },
               .probe = [this] { return answer_probe(); }}),
      backup_keeper_(ports_, proposer_,
                     {.life = [this] { return registration_.life(); },
                      .read_upload = std::bind_front(&LocalUploads::read, &uploads_)}),
      images_ahead_(ports_, images_, options_.node, [this] { return proposer_.view(); }),
      prefetch_(ports_, images_),
      loops_(ports_.executor) {
  wire();
}

ContainerNode::~ContainerNode() {
  ports_.peers.on_ask(PeerTopic::probe, {});
  ports_.consensus.on_change([] {});
}

void ContainerNode::wire() {
  clock_.log_warning = [this](const std::string& line) { log_warning(line); };
  const auto tell = [this](const std::string& line) { log_line(line); };
  reconciler_.log_line = tell;
  network_.log_line = tell;
  network_.containers = [this] {
    return reconciler_.has_listed() ? &reconciler_.found() : nullptr;
  };
  floating_ip_.log_line = tell;
  leader_.log_line = tell;
  fences_.on_fenced = [this] { leader_.wake(); };
  pulse_.on_quorum = [this](const container::Quorum& quorum) {
    reconciler_.see(quorum);
    network_.see(quorum);
  };
  const auto warn = [this](const std::string& line) { log_warning(line); };
  reconciler_.log_warning = warn;
  leader_.log_warning = warn;
  fences_.log_warning = warn;
  drives_.log_warning = warn;
  network_.log_warning = warn;
  floating_ip_.log_warning = warn;
  backup_keeper_.log_warning = warn;
  balancer_exit_.log_warning = warn;
  uploads_.log_warning = warn;
  uploads_.on_change = [this] { reconciler_.wake(); };
  reconciler_.upload_obstacle = std::bind_front(&LocalUploads::obstacle, &uploads_);
  reconciler_.sources().read_upload = std::bind_front(&LocalUploads::read, &uploads_);
  balancer_exit_.on_left = [this] { reconciler_.wake(); };
  reconciler_.has_left_balancing = [this](const container::Run& run) {
    return balancer_exit_.has_left(run);
  };
  pulse_.tell = [this] { return leader_.news(); };
  reconciler_.report = [this](auto reports, auto stopped) {
    return report(std::move(reports), std::move(stopped));
  };
  proposer_.on_change([this](const StatePtr& view) { on_view(*view); });
  ports_.consensus.on_change([this] {
    update_members();
    leader_.wake();
  });
  ports_.peers.on_ask(PeerTopic::probe, [this](core::NodeId, std::string) { return on_probe(); });
  requests_.handle(this, &ContainerNode::on_pull);
  requests_.handle<RetaggedImagesRequest>([this](core::NodeId, RetaggedImagesRequest request) {
    return find_retagged_services(ports_.engine, view(), std::move(request.stack));
  });
}

Task<Result<void>> ContainerNode::start() {
  update_members();
  CO_TRY_VOID(co_await proposer_.start());
  co_await reconciler_.start();
  loops_.spawn(run_proposer());
  loops_.spawn(pulse_.run());
  loops_.spawn(reconciler_.run());
  loops_.spawn(reconciler_.run_engine());
  loops_.spawn(reconciler_.volumes().run());
  loops_.spawn(network_.run());
  loops_.spawn(balancer_exit_.run());
  loops_.spawn(floating_ip_.run());
  loops_.spawn(run_registration());
  loops_.spawn(leader_.run());
  loops_.spawn(backup_keeper_.run());
  loops_.spawn(clock_.run());
  loops_.spawn(images_ahead_.run());
  loops_.spawn(uploads_.run_fetches());
  loops_.spawn(
      uploads_.run_sweeps([this] { return reconciler_.fence().has_quorum(ports_.timers.now()); }));
  loops_.spawn(volumes_.discover());
  loops_.spawn(learn_capacity());
  co_return Result<void>();
}

ModuleContext ContainerNode::module_context() {
  return {.logic = ports_.executor,
          .timers = ports_.timers,
          .random = ports_.random,
          .service = *this,
          .requests = requests_,
          .engine = ports_.engine,
          .secrets = ports_.secrets,
          .containers = [this] { return std::cref(reconciler_.found()); },
          .log_line = [this](const std::string& line) { log_line(line); },
          .log_warning = [this](const std::string& line) { log_warning(line); },
          .set_attached = std::bind_front(&Reconciler::set_attached, &reconciler_),
          .has_log_room = [this] { return ports_.consensus.has_room(); },
          .set_disk_full = [this](bool is_full) { is_disk_full_ = is_full; },
          .plausible_now = [this] { return clock_.now(); }};
}

Task<void> ContainerNode::stop() {
  is_stopping_ = true;
  co_await loops_.end();
}

// ---- when its machine goes off ---------------------------------------------------------------

Task<void> ContainerNode::step_down() {
  is_stepping_down_ = true;
  const auto first = co_await ports::first_of(
      announce_stop(), ports_.timers.sleep_until(ports_.timers.now() + kStepDownPatience));
  const bool is_announced = first.index() == 0 && std::get<0>(first);
  // As unreachable, it stops all that it runs by itself, and confirms that.
  if (!is_announced) reconciler_.give_up("the machine is shutting down");
  const core::Time until = ports_.timers.now() + longest_grace() + kStepDownPatience;
  while (ports_.timers.now() < until &&
         (is_announced ? has_work()
                       : std::ranges::any_of(reconciler_.found(), &container::Found::may_run))) {
    co_await ports_.timers.sleep_until(ports_.timers.now() + kStepDownLook);
  }
}

/// Retries until the command log has the stop. False: the cluster's format level lacks the command.
Task<bool> ContainerNode::announce_stop() {
  for (;;) {
    const std::uint32_t level = proposer_.view()->cluster.format_level;
    if (level != 0 && level < format_of(container::StopNode())) co_return false;
    if (const std::optional<core::Life> life = registration_.life()) {
      Command stop = container::StopNode{.life = *life, .at_ms = ports_.timers.wall_now()};
      const auto proposed = co_await proposer_.propose(std::move(stop));
      if (proposed) co_return true;
    }
    co_await ports_.timers.sleep_until(ports_.timers.now() + kReportAgain);
  }
}

core::Time ContainerNode::longest_grace() const {
  core::Time longest{0};
  for (const container::Found& found : reconciler_.found()) {
    if (found.may_run()) longest = std::max(longest, grace_of(*proposer_.view(), found.run));
  }
  return longest;
}

/// Something runs here, or others may still wait for it.
bool ContainerNode::has_work() const {
  const StatePtr view = proposer_.view();
  const auto& found = reconciler_.found();
  const auto may_run = [](const container::Found& one) { return one.may_run(); };
  const auto is_here = [this](const auto& row) { return row.second.node == options_.node; };
  const auto has_run = [&](const auto& row) { return is_here(row) && !is_completed(row.second); };
  return view->network.floating.holder == options_.node ||
         std::any_of(found.begin(), found.end(), may_run) ||
         std::any_of(view->instances.begin(), view->instances.end(), has_run) ||
         std::any_of(view->leaving.begin(), view->leaving.end(), is_here);
}

// ---- loops -----------------------------------------------------------------------------------

Task<void> ContainerNode::run_proposer() {
  const auto ended = co_await proposer_.run();
  if (!ended && !is_stopping_) on_fatal(ended.error());
}

Task<void> ContainerNode::run_registration() {
  const core::Error error = co_await registration_.run();
  if (!is_stopping_) on_fatal(error);
}

/// What there is to give to containers, as the engine counts it.
Task<void> ContainerNode::learn_capacity() {
  for (;;) {
    const auto engine = co_await ports_.engine.facts();
    if (engine) {
      options_.facts.capacity.nano_cpus = engine->cpus * 1'000'000'000;
      options_.facts.capacity.memory_bytes = engine->memory_bytes;
      co_return;
    }
    co_await ports_.timers.sleep_until(ports_.timers.now() + kAskEngineAgain);
  }
}

// ---- what others are told --------------------------------------------------------------------

void ContainerNode::on_view(const container::State& view) {
  update_members();
  uploads_.see(view);
  reconciler_.wake();
  network_.wake();
  balancer_exit_.wake();
  floating_ip_.wake();
  leader_.wake();
}

/// The roster says who belongs to the cluster; the log's group, whom this node needs to learn of
/// it.
void ContainerNode::update_members() {
  const StatePtr view = proposer_.view();
  std::map<core::NodeId, std::string> members;
  if (view->nodes.empty()) members = options_.first_peers;
  for (const ports::Member& member : ports_.consensus.standing().members) {
    members[member.node] = member.address;
  }
  for (const auto& [node, row] : view->nodes) members[node] = row.facts.address;
  members.erase(options_.node);
  const core::NodeId newest{view->last_node};
  if (members == members_ && newest == newest_) return;
  members_ = members;
  newest_ = newest;
  ports_.peers.set_members(std::move(members));
  ports_.peers.set_newest(newest);
}

container::NodeFacts ContainerNode::facts() const {
  container::NodeFacts facts = options_.facts;
  facts.drives = drives_.lasting();
  const StatePtr view = proposer_.view();
  std::erase_if(facts.drives, [&](const auto& one) {
    // Before the registration the view may be outdated, and only apply() can check the mount.
    return !is_the_drive(*view, options_.node, one.first, one.second) ||
           (life() && !is_attached(*view, options_.node, one.first, one.second.client));
  });
  // The fence must be in the command log no later than the drive.
  std::map<std::string, std::string> known = view->drive_ids;
  if (view->cluster.supports(container::feature::kDriveIds)) {
    for (const auto& [name, status] : drives_.statuses()) known.try_emplace(name);
  }
  for (const auto& [name, id] : known) {
    if (ports_.storage != nullptr && ports_.storage->covers(name)) facts.fences.push_back(name);
  }
  if (view->cluster.supports(container::feature::kLackedImages)) {
    facts.lacked_images = images_.lacked(*view);
  }
  if (view->cluster.supports(container::feature::kInstanceVolumes)) {
    facts.volumes = reconciler_.volumes().report(*view, options_.node);
  }
  if (view->cluster.supports(container::feature::kClusterNetwork)) {
    // Until the host has been checked, the report of the previous process stands.
    const auto row = view->nodes.find(options_.node);
    const bool is_known = network_.facts() != container::NodeNetwork() || row == view->nodes.end();
    facts.network = is_known ? network_.facts() : row->second.facts.network;
    if (awaits_tunnel_key(*view, options_.node) && !network_.has_applied_all_runs()) {
      facts.network.public_key.clear();
    }
    if (is_known && view->cluster.supports(container::feature::kComposeParity)) {
      facts.network.floating = floating_ip_.facts();
    }
  }
  if (ports_.guard != nullptr && view->cluster.supports(container::feature::kWatchdogWait)) {
    facts.watchdog_ms = core::ms_of(ports_.guard->watchdog_timeout());
  }
  if (life() && view->nodes.contains(options_.node)) {
    facts.reported_since = view->nodes.at(options_.node).facts.reported_since;
    const core::Index started = latest_start(*view);
    if (started > facts.reported_since && reconciler_.has_current_reports()) {
      facts.reported_since = started;
    }
  }
  facts.is_disk_full = is_disk_full_ && view->cluster.supports(container::feature::kFullReports);
  facts.has_guard = reconciler_.has_guard();
  facts.has_engine = reconciler_.has_engine();
  facts.has_stuck_run = reconciler_.has_stuck_run();
  facts.oldest_format = container::kOldestFormat;
  facts.newest_format = container::kNewestFormat;
  return facts;
}

/// Rule Q42: what is wrong with a drive that others mean something else by; empty: nothing.
std::string ContainerNode::foreign_drive() const {
  const StatePtr view = proposer_.view();
  for (const auto& [name, drive] : ports_.files.drives()) {
    const container::Drive found{.is_replicated = drive.is_replicated, .id = drive.id};
    if (is_the_drive(*view, options_.node, name, found)) continue;
    const auto known = view->drive_ids.find(name);
    if (known == view->drive_ids.end() || known->second == drive.id) {
      return fmt::format(
          "the node does not use drive {} because the drive is configured as replicated on some "
          "nodes but not on others",
          name);
    }
    return fmt::format(
        "the node does not use drive {} because different storage is mounted there: its ID is {} "
        "instead of {}",
        name, drive.id, known->second);
  }
  return "";
}

std::string ContainerNode::problem() const {
  if (is_stepping_down_) return "the node's machine is shutting down";
  if (!reconciler_.has_engine()) return "Docker on the node is not responding";
  if (const std::string drive = foreign_drive(); !drive.empty()) return drive;
  // A node mounts its managed drives only once it has a quorum.
  const bool is_open = reconciler_.fence().state() == FenceState::open;
  for (const auto& [name, status] : drives_.statuses()) {
    const std::string why = mount_problem(*proposer_.view(), options_.node, name, status);
    if (is_open && !why.empty()) return fmt::format("drive {}: {}", name, why);
  }
  if (reconciler_.has_stuck_run()) return "a container on the node did not stop when it was killed";
  if (reconciler_.has_stray_run()) {
    return "Docker on the node runs containers outside the guard's cgroups; services that write to "
           "a replicated drive cannot run there until you fix that and restart the daemon";
  }
  return reconciler_.fence().because();
}

container::ProbeAnswer ContainerNode::answer_probe() const {
  return {.applied = proposer_.view()->applied,
          .pass_age_ms = core::ms_of(reconciler_.pass_age()),
          .problem = problem(),
          .is_fenced = reconciler_.fence().state() != FenceState::open,
          .is_stopping = is_stepping_down_};
}

Task<Result<std::string>> ContainerNode::on_probe() {
  co_return core::encoded(answer_probe());
}

Task<Result<PullStatus>> ContainerNode::pull(core::NodeId node, container::ImageRequest request) {
  return requests_.call(node, PullRequest{std::move(request)}, kPullPollTimeout);
}

Task<Result<PullStatus>> ContainerNode::on_pull(PullRequest request) {
  co_return co_await prefetch_.poll(std::move(request.image));
}

Task<Result<container::Words>> ContainerNode::retagged_services(core::NodeId node,
                                                                std::string stack) {
  return requests_.call(node, RetaggedImagesRequest{std::move(stack)}, kRetagCheckTimeout);
}

Task<void> ContainerNode::report(std::vector<container::InstanceReport> reports,
                                 std::vector<container::StoppedRun> stopped) {
  const std::optional<core::Life> life = registration_.life();
  std::vector<Command> commands;
  if (life && !reports.empty()) {
    commands.emplace_back(container::ReportInstances{.life = *life, .reports = std::move(reports)});
  }
  for (container::StoppedRun& run : stopped) {
    if (!life) break;
    commands.emplace_back(container::ConfirmStopped{
        .life = *life, .run = std::move(run.run), .withdrawn = run.withdrawn});
  }
  const auto outcomes = co_await proposer_.propose_all(std::move(commands));
  const auto holds = [](const cmdlog::Outcome& outcome) { return outcome.holds(); };
  // Without a life, or a leader, there is nobody to tell it to. It is said again with the next
  // look, which must not fill the log if it is refused.
  if (life && outcomes && std::all_of(outcomes->begin(), outcomes->end(), holds)) co_return;
  co_await ports_.timers.sleep_until(ports_.timers.now() + kReportAgain);
}

ContainerStatus ContainerNode::status() const {
  const core::Time now = ports_.timers.now();
  const container::Fence& fence = reconciler_.fence();
  const ports::Standing standing = ports_.consensus.standing();
  ContainerStatus status;
  status.self = options_.node;
  status.has_quorum = fence.has_quorum(now);
  status.is_fenced = fence.state() != FenceState::open;
  status.fenced_because = fence.because();
  status.clock_problems = clock_.problems();
  status.date_ms = clock_.now().date_ms();
  status.has_clock_jumped = clock_.has_jumped();
  status.leader = standing.leader;
  status.is_leader = standing.is_leader;
  if (fence.quorum()) status.quorum_age = now - fence.quorum()->as_of;
  if (ports_.guard != nullptr) status.guard_until = ports_.guard->deadline();
  const container::News& news = pulse_.news();
  const core::Time age = now - pulse_.news_at();
  for (const container::ProbeNews& probe : news.probes) {
    ContainerStatus::Probe& told = status.probes[probe.node];
    told = {.answered_ago = {}, .problem = probe.problem, .is_fenced = probe.is_fenced};
    if (!probe.is_unheard) told.answered_ago = milliseconds(probe.answered_ago_ms) + age;
  }
  status.handovers = leader_.handovers();
  // The count of a leader that is gone means nothing: the next one begins its own.
  if (standing.is_leader || !status.has_quorum) return status;
  for (const container::HandoverNews& one : news.handovers) {
    const core::Time left = milliseconds(one.safe_in_ms);
    // 0 would say that somebody has to confirm it.
    const core::Time least = std::min<core::Time>(left, milliseconds(1));
    status.handovers[one.run] = {.safe_in = std::max(left - age, least), .why = one.why};
  }
  return status;
}

Task<Result<cmdlog::Outcome>> ContainerNode::propose(Command command) {
  const std::uint32_t level = proposer_.view()->cluster.format_level;
  if (level != 0) {
    CO_TRY_VOID(container::feature::since(format_of(command), "this change").require(level));
  }
  auto* deploy = std::get_if<container::DeployStack>(&command);
  if (deploy != nullptr && level >= container::feature::kUploadStore.level) {
    const UploadContext context{ports_, requests_, uploads_, options_.node};
    CO_TRY(*deploy, co_await store_deploy_uploads(context, view(), std::move(*deploy)));
  }
  co_return co_await proposer_.propose(std::move(command));
}

}  // namespace drivers
