#include "sim/containers/container_host.h"

#include <utility>

#include "containers/service/modules/health/health_module.h"
#include "containers/service/modules/https/https_module.h"
#include "containers/service/modules/notifications/notifications_module.h"
#include "containers/service/modules/volume_jobs/volume_jobs_module.h"
#include "sim/containers/modules/status_reader.h"

namespace sim {
namespace {

constexpr core::Time kRestartAfter = std::chrono::seconds(1);  // As packaging/ has it.

}  // namespace

ContainerHost::ContainerHost(const ContainerWorld& shared, drivers::ContainerNodeOptions options,
                             bool has_guard)
    : shared_(shared),
      options_(std::move(options)),
      timers_(shared.world),
      machine_(shared.world),
      network_(shared.world, shared.lan, options_.node, machine_),
      guard_(shared.world, machine_),
      files_(shared.world, shared.marks, machine_.missing_paths),
      drives_(shared.world, options_.node, machine_, files_, shared.storage),
      volumes_(shared.world, machine_, files_, shared.contents),
      memory_(shared.world),
      uploads_(shared.world),
      raft_(shared.world, shared.judge, options_.node),
      has_guard_(has_guard) {
  raft_.options.on_fatal = [this](const std::string& why) {
    on_log_fatal(why);
    restart_soon(why);
  };
  if (options_.founding) raft_.bootstrap(options_.facts.address);
}

ContainerHost::~ContainerHost() {
  kill_daemon();
}

void ContainerHost::enter(std::uint64_t generation, std::map<core::NodeId, std::string> members,
                          std::optional<ports::LogSnapshot> snapshot) {
  CHECK(!daemon_);
  if (snapshot) {
    raft_.begin_group(generation, options_.facts.address, std::move(*snapshot));
  } else {
    raft_.prepare_to_join(generation);
  }
  options_.generation = generation;
  options_.founding.reset();
  options_.first_peers = std::move(members);
  files_.generation = generation;
  machine_.generation = generation;
  shared_.net.set_generation(id(), generation);
}

void ContainerHost::start_daemon() {
  if (daemon_ || !has_power_ || is_suspended()) return;
  starts_ += 1;
  is_paused_ = false;
  const asio::any_io_executor executor = shared_.world.executor(id());
  peers_ = std::make_unique<SimPeers>(shared_.net, id(), executor);
  auto opened = raft_.open(executor, *peers_, timers_);
  if (!opened) return on_fatal(opened.error());
  log_ = std::move(*opened);
  engine_ = std::make_unique<SimEngine>(shared_.world, machine_, executor);
  engine_->faults() = engine_faults_;
  if (has_guard_) guard_link_ = std::make_unique<SimGuard>(shared_.world, guard_);
  if (shared_.lan != nullptr) {
    network_link_ = std::make_unique<SimHostNetwork>(shared_.world, network_);
  }
  drivers::ContainerNodePorts ports{.executor = executor,
                                    .log = *log_,
                                    .consensus = *log_,
                                    .peers = *peers_,
                                    .engine = *engine_,
                                    .files = files_,
                                    .mounts = drives_,
                                    .memory = memory_,
                                    .uploads = uploads_,
                                    .worker = executor,
                                    .guard = guard_link_.get(),
                                    .timers = timers_,
                                    .random = shared_.world.random(),
                                    .secrets = container::SecretBox(kSealingKey),
                                    .backups = shared_.backups,
                                    .storage = &drives_,
                                    .network = network_link_.get(),
                                    .volumes = &volumes_,
                                    .data = &volumes_,
                                    .copies = &copies_};
  daemon_ = std::make_unique<drivers::ContainerNode>(std::move(ports), options_);
  daemon_->log_line = [this](const std::string& line) { log_line(line); };
  daemon_->log_warning = daemon_->log_line;
  daemon_->on_fatal = [this](const core::Error& error) { fail(error); };
  volume_jobs_ =
      std::make_unique<drivers::VolumeJobsModule>(daemon_->module_context(), volumes_, copies_);
  if (watches_health || webhooks != nullptr) {
    health_ = std::make_unique<drivers::HealthModule>(daemon_->module_context(),
                                                      daemon_->node_ports().executor,
                                                      [] { return cluster::Problems(); });
  }
  if (webhooks != nullptr) {
    notifications_ = std::make_unique<drivers::NotificationsModule>(daemon_->module_context(),
                                                                    *webhooks, health_->problems());
  }
  if (internet != nullptr) {
    https_ = std::make_unique<drivers::HttpsModule>(
        daemon_->module_context(), executor, daemon_->network(),
        drivers::HttpsPorts{*internet, *internet, proxy, internet});
  }
  if (shared_.marks != nullptr) shared_.world.spawn(id(), files_.run());
  shared_.world.spawn(id(), run_start());
  if (reads_status) shared_.world.spawn(id(), read_status_of_each_view(*daemon_, timers_));
}

ports::Task<void> ContainerHost::run_start() {
  const auto started = co_await daemon_->start();
  if (!started) co_return fail(started.error());
  daemon_->spawn(volume_jobs_->run());
  if (health_) daemon_->spawn(health_->run());
  if (notifications_) daemon_->spawn(notifications_->run());
  if (https_) daemon_->spawn(https_->run());
}

void ContainerHost::fail(const core::Error& why) {
  on_fatal(why);
  restart_soon(why.context);
}

/// Called from within the process that ends: it is buried once it has returned to the world.
void ContainerHost::restart_soon(const std::string& why) {
  log_line("ends: " + why);
  shared_.world.at(shared_.world.now(), [this, mine = starts_] {
    if (starts_ == mine) kill_daemon();
  });
  shared_.world.at(shared_.world.now() + kRestartAfter, [this] { start_daemon(); });
}

void ContainerHost::kill_daemon() {
  if (!daemon_) return;
  shared_.world.kill(id());
  https_.reset();
  notifications_.reset();
  health_.reset();
  volume_jobs_.reset();
  daemon_.reset();
  guard_link_.reset();
  network_link_.reset();
  engine_.reset();
  log_.reset();
  peers_.reset();
}

void ContainerHost::pause_daemon() {
  if (!daemon_) return;
  is_paused_ = true;
  shared_.world.pause(id());
  raft_.set_paused(true);
}

void ContainerHost::resume_daemon() {
  if (is_suspended()) return;
  is_paused_ = false;
  shared_.world.resume(id());
  raft_.set_paused(false);
}

void ContainerHost::suspend() {
  if (!has_power_ || is_suspended()) return;
  suspended_ = shared_.world.now();
  pause_daemon();
  machine_.hang();
  network_.suspend();
  guard_.kill();
}

/// Its guard is the first to look at the clock. What others do before that is told in
/// docs/internals/container-fencing.md.
void ContainerHost::wake_up() {
  if (!is_suspended()) return;
  pauses_.push_back({*suspended_, shared_.world.now()});
  raft_.leave_out(shared_.world.now() - *suspended_);
  suspended_.reset();
  guard_.start();
  machine_.resume();
  network_.wake_up();
  resume_daemon();
}

std::string ContainerHost::describe_log() const {
  return log_ ? describe(log_->standing()) : "away";
}

std::vector<ContainerHost::Pause> ContainerHost::pauses() const {
  std::vector<Pause> all = pauses_;
  if (suspended_) all.push_back({*suspended_, shared_.world.now()});
  return all;
}

void ContainerHost::cut_power() {
  if (!has_power_) return;
  wake_up();
  has_power_ = false;
  kill_daemon();
  drives_.power_off();
  machine_.power_off();
  network_.power_off();
  memory_.files.clear();
  proxy.document.clear();
  guard_.kill();
  guard_.power_off();
}

void ContainerHost::shut_down() {
  if (!is_awake()) return cut_power();
  shared_.world.spawn(id(), run_shut_down());
}

ports::Task<void> ContainerHost::run_shut_down() {
  co_await daemon_->step_down();
  shared_.world.at(shared_.world.now(), [this, mine = starts_] {
    if (starts_ == mine) cut_power();
  });
}

void ContainerHost::restore_power() {
  if (has_power_) return;
  has_power_ = true;
  guard_.start();
  start_daemon();
}

}  // namespace sim
