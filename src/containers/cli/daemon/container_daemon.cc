#include "containers/cli/daemon/container_daemon.h"

#include <fmt/format.h>
#include <spdlog/spdlog.h>

#include <algorithm>
#include <boost/asio/post.hpp>
#include <cstdlib>
#include <filesystem>
#include <random>
#include <utility>

#include "base/adapters/files/file.h"
#include "base/adapters/tls/keys.h"
#include "base/cli/command.h"
#include "base/cli/server/allocator.h"
#include "base/cli/server/process_samples.h"
#include "base/cli/server/take_port.h"
#include "base/cli/version.h"
#include "base/ports/concurrency.h"
#include "containers/adapters/drives/run_record.h"
#include "containers/adapters/identity/certificate.h"
#include "containers/adapters/identity/join_token.h"
#include "containers/cli/commands.h"
#include "containers/cli/daemon/config_file.h"
#include "containers/cli/daemon/machine_state.h"
#include "containers/cli/daemon/membership.h"
#include "containers/cli/daemon/peer_address.h"
#include "containers/cli/daemon/restart.h"
#include "containers/cli/recovery.h"
#include "containers/cli/shutdown/shutdown_unit.h"
#include "containers/guard/process.h"
#include "containers/model/health/cluster_problems.h"
#include "containers/model/health/problem_kinds.h"
#include "containers/service/membership_changes.h"

namespace app {
namespace {

namespace asio = boost::asio;

/// A stop waits for nothing but its own loops.
constexpr core::Time kStopLimit = std::chrono::seconds(10);
constexpr core::Time kDrainLimit = std::chrono::seconds(1);
/// But for containers, if their machine goes off: longer than the longest grace that there can be.
constexpr core::Time kStepDownLimit = std::chrono::minutes(11);

std::uint64_t draw_from_system() {
  std::random_device device;
  return (std::uint64_t{device()} << 32) | device();
}

/// What must not go on ends at once, sockets and all; containers go on until the guard's deadline,
/// and the next start adopts them.
[[noreturn]] void die(const std::string& why) {
  spdlog::error("fatal error, exiting: {}", why);
  spdlog::default_logger()->flush();
  std::_Exit(kFailed);
}

/// This node in the names of cgroups. All nodes of a test machine share one tree (rule Q35).
std::string guard_group(const adapters::NodeIdentity& identity) {
  constexpr std::size_t kClusterDigits = 12;
  return fmt::format("{}n{}", text_of(identity.cluster).substr(0, kClusterDigits),
                     core::raw(identity.node));
}

std::string guard_folder(const adapters::NodeIdentity& identity) {
  return fmt::format("{}/{}", kRunFolder, guard_group(identity));
}

/// The node's private key makes the tunnel key unique to this node. The secrets key in use, which
/// is the first line, makes it change with `node rotate-keys`.
std::string tunnel_secret(const adapters::NodeIdentity& identity) {
  return identity.key + identity.sealing_key.substr(0, identity.sealing_key.find('\n'));
}

ports::Task<void> stop_unused_slice(adapters::SystemdSlices& slices, std::string run) {
  const auto stopped = co_await slices.stop(run);
  if (!stopped) spdlog::warn("cannot stop an unused systemd slice: {}", stopped.error().context);
}

void log_line(const std::string& line) {
  spdlog::info("{}", line);
}

}  // namespace

ContainerDaemon::ContainerDaemon(DaemonOptions options)
    : options_(std::move(options)),
      stop_asked_(logic_.get_executor()),
      random_(draw_from_system()) {}

ContainerDaemon::~ContainerDaemon() = default;

int ContainerDaemon::run() {
  for (const auto step :
       {&ContainerDaemon::open, &ContainerDaemon::listen, &ContainerDaemon::open_log}) {
    if (const auto done = (this->*step)(); !done) {
      const bool is_broken = done.error().code == core::Errc::corrupt;
      return complain("daemon", done.error().context, is_broken ? kFailed : kUsage);
    }
  }
  make_node();
  ports::spawn(logic_.get_executor(), live());
  logic_.run();
  // Destructors would wait for running fences, and nothing needs cleaning up.
  spdlog::default_logger()->flush();
  std::_Exit(kDone);
}

core::Result<void> ContainerDaemon::open() {
  const NodeConfig& config = options_.config;
  TRY(lock_, adapters::DirectoryLock::take(config.data_dir));
  auto identity = adapters::load_identity(config.data_dir);
  if (!identity && identity.error().code == core::Errc::not_found) {
    return core::fail(
        core::Errc::not_found,
        fmt::format("the data directory {} does not belong to a cluster yet; run `clouduler init` "
                    "to create a cluster or `clouduler join` to join one",
                    config.data_dir));
  }
  if (!identity) return std::unexpected(identity.error());
  identity_ = std::move(*identity);
  keys_.emplace(timers_, identity_.sealing_key);
  return {};
}

core::Result<void> ContainerDaemon::listen() {
  const NodeConfig& config = options_.config;
  door_ = std::make_unique<ApiDoor>(config, options_.trusts_everybody, timers_);
  TRY_VOID(door_->listen());
  peers_ =
      std::make_unique<adapters::TlsPeers>(logic_.get_executor(), timers_, identity_, roster());
  const HostPort& address = config.address;
  TRY(const std::string host, peer_listen_address(address));
  TRY_VOID(take_port([&] { return peers_->listen(host, address.port); }));
  return {};
}

core::Result<void> ContainerDaemon::open_log() {
  adapters::RaftOptions raft = raft_options(options_.config, identity_);
  raft.on_fatal = die;
  TRY(log_, adapters::RaftLog::open(logic_.get_executor(), *peers_, timers_, std::move(raft)));
  return {};
}

void ContainerDaemon::make_node() {
  const NodeConfig& config = options_.config;
  engine_ = std::make_unique<adapters::DockerEngine>(logic_.get_executor(), config.docker_socket);
  volumes_ = std::make_unique<adapters::DockerVolumes>(engine_->api());
  drives_ = std::make_unique<NodeDrives>(logic_.get_executor(), timers_, config,
                                         identity_.generation, guard_folder(identity_) + "/drives");
  volume_data_ =
      std::make_unique<adapters::DockerVolumeData>(engine_->api(), *volumes_, drives_->files());
  volume_copies_ = std::make_unique<adapters::LocalVolumeCopies>(
      logic_.get_executor(), timers_, *volumes_, [this] { return drives_->files().drives(); });
  memory_ = std::make_unique<adapters::TmpfsFiles>(guard_folder(identity_) + "/files");
  fence_guard_ = std::make_unique<adapters::GuardClient>(
      logic_.get_executor(), guard_folder(identity_) + "/" + guard::kSocketName,
      std::vector<std::string>());
  backups_ = std::make_unique<adapters::GitWorker>(
      logic_.get_executor(), timers_,
      adapters::GitWorker::Options{
          .cache = std::filesystem::absolute(config.data_dir) / "backup.git",
          .start = {"/proc/self/exe", kGitWorker}});
  network_ = std::make_unique<adapters::LinuxNetwork>(
      timers_,
      adapters::LinuxNetwork::Options{.docker_socket = config.docker_socket, .key_secret = [this] {
                                        return tunnel_secret(peers_->identity());
                                      }});
  uploads_ = std::make_unique<adapters::UploadDirectory>(config.data_dir + "/upload-store",
                                                         config.data_dir + "/files");

  drivers::ContainerNodeOptions node;
  node.node = identity_.node;
  node.cluster = identity_.cluster;
  node.generation = identity_.generation;
  node.facts.address = config.address.text();
  node.facts.hostname = host_name();
  node.facts.labels = config.labels;
  node.facts.build = kVersion;
  node.facts.api = door_->url();
  node.first_peers = identity_.members;
  if (identity_.node == core::NodeId{1} && identity_.generation == 1) {
    node.founding = founding_command(config, identity_, timers_.wall_now());
  }
  node_ = std::make_unique<drivers::ContainerNode>(
      drivers::ContainerNodePorts{.executor = logic_.get_executor(),
                                  .log = *log_,
                                  .consensus = *log_,
                                  .peers = *peers_,
                                  .engine = *engine_,
                                  .files = drives_->files(),
                                  .mounts = drives_->files(),
                                  .memory = *memory_,
                                  .uploads = *uploads_,
                                  .worker = api_worker_.get_executor(),
                                  .guard = fence_guard_.get(),
                                  .timers = timers_,
                                  .random = random_,
                                  .secrets = keys_->secrets(),
                                  .backups = backups_.get(),
                                  .storage = &drives_->fences(),
                                  .network = network_.get(),
                                  .volumes = volumes_.get(),
                                  .data = volume_data_.get(),
                                  .copies = volume_copies_.get()},
      std::move(node));
  door_->follow(*node_);
  node_->on_fatal = [](const core::Error& error) { die(error.context); };
  node_->log_line = log_line;
  node_->log_warning = [](const std::string& line) { spdlog::warn("{}", line); };
  modules_.emplace(config, *engine_, *drives_, *volume_copies_, *node_,
                   [this] { return own_problems(); });
}

cluster::Problems ContainerDaemon::own_problems() const {
  const std::string& name = options_.config.name;
  cluster::Problems found;
  if (const auto text = find_failover_difference(options_.config, *node_->view())) {
    add_warning(found, container::problem::kConfigIgnored, name, *text);
  }
  if (const auto own = adapters::read_certificate(peers_->identity().certificate)) {
    append(found, container::certificate_problems(name, "peer", own->ends_ms, timers_.wall_now()));
  }
  if (const adapters::CertificateFiles* api = door_->certificate()) {
    append(found, container::certificate_problems(name, "API", api->ends_ms(), timers_.wall_now()));
  }
  return found;
}

// ---- who may join ----------------------------------------------------------------------------

adapters::PeerRoster ContainerDaemon::roster() {
  adapters::PeerRoster roster;
  roster.admit = [this](adapters::Applicant applicant) { return admit(std::move(applicant)); };
  roster.find = [this](core::NodeId node) -> std::optional<adapters::KnownNode> {
    if (!node_) return std::nullopt;
    const container::StatePtr view = node_->view();
    const auto row = view->nodes.find(node);
    if (row == view->nodes.end()) return std::nullopt;
    return adapters::KnownNode{.key = row->second.key,
                               .is_voter = row->second.role == container::NodeRole::voter,
                               .generation = row->second.generation};
  };
  roster.left_behind = [this](core::NodeId other, std::uint64_t generation) {
    if (!node_) return;
    node_->give_up(
        fmt::format("node {} is in cluster generation {} after a forced quorum recovery, but this "
                    "node is in generation {}; run `clouduler join` to rejoin the cluster",
                    core::raw(other), generation, identity_.generation));
  };
  roster.follow = [this](const adapters::NodeIdentity& identity) { follow(identity); };
  roster.key_change = [this] { return keys_->change_due(*node_->view()); };
  roster.report_keys = [this](adapters::NodeIdentity now) { return keys_->report(*node_, now); };
  return roster;
}

ports::Task<core::Result<adapters::Admission>> ContainerDaemon::admit(
    adapters::Applicant applicant) {
  const container::AddNode command{.token_hash = applicant.token_hash,
                                   .name = applicant.name,
                                   .address = applicant.address,
                                   .key = applicant.key,
                                   .at_ms = timers_.wall_now()};
  CO_TRY(const core::NodeId added, co_await drivers::add_member(*node_, command));
  const container::StatePtr view = node_->view();
  adapters::Admission admission;
  admission.node = added;
  for (const auto& [id, row] : view->nodes) admission.members[id] = row.facts.address;
  const auto row = view->nodes.find(admission.node);
  admission.is_voter = row != view->nodes.end() && row->second.role == container::NodeRole::voter;
  co_return admission;
}

/// The cluster has gone on from what another node had, and counts on this one. Nothing here is of
/// use in the new generation but who this node is, so it starts anew.
void ContainerDaemon::follow(const adapters::NodeIdentity& identity) {
  const auto entered =
      enter_generation(options_.config, identity, adapters::RaftLog::prepare_to_join);
  if (!entered) die("cannot switch to the cluster's new generation: " + entered.error().context);
  spdlog::warn(
      "the cluster is in generation {} after a forced quorum recovery; restarting the daemon to "
      "join that generation",
      identity.generation);
  spdlog::default_logger()->flush();
  start_anew();
  die("the daemon could not restart itself; start it again manually");
}

core::Result<drivers::NewToken> ContainerDaemon::new_token() const {
  std::vector<std::string> addresses{options_.config.address.text()};
  for (const auto& [id, row] : node_->view()->nodes) {
    if (id != identity_.node && row.is_reachable) addresses.push_back(row.facts.address);
  }
  TRY(const adapters::JoinToken token,
      adapters::make_join_token(std::move(addresses), peers_->identity().authority));
  return drivers::NewToken{.text = text_of(token), .hash = adapters::fingerprint_of(token.secret)};
}

// ---- what stops containers if this process cannot --------------------------------------------

/// Has a guard started from now on whenever none answers. False: Docker, which has to say how it
/// makes cgroups, does not answer.
ports::Task<bool> ContainerDaemon::prepare_guard() {
  const auto engine = co_await engine_->facts();
  if (!engine) co_return false;
  const std::string folder = guard_folder(identity_);
  if (const int error = adapters::make_directories(folder); error != 0) {
    spdlog::warn(
        "{}; the guard cannot start, so this node will not run services that write to a replicated "
        "drive",
        adapters::disk_error("cannot create", folder, error).context);
  }
  // The program that runs, even if another one has taken its place on the disk since.
  std::vector<std::string> start{"/proc/self/exe", "guard",   "--directory",
                                 folder,           "--group", guard_group(identity_)};
  if (engine->has_systemd_cgroups) {
    start.emplace_back("--slices");
    co_await manage_slices();
  }
  if (const std::string& watchdog = options_.config.watchdog; !watchdog.empty()) {
    start.insert(start.end(), {"--watchdog", watchdog});
  }
  fence_guard_->set_start(std::move(start));
  co_return true;
}

ports::Task<void> ContainerDaemon::manage_slices() {
  slices_ = std::make_unique<adapters::SystemdSlices>(guard_group(identity_));
  fence_guard_->on_released = [this](const std::string& run) {
    ports::spawn(logic_.get_executor(), stop_unused_slice(*slices_, run));
  };
  const auto exempted = co_await slices_->exempt_from_shutdown();
  if (exempted) co_return;
  spdlog::warn(
      "at shutdown, systemd will stop containers without their signal and grace period: {}",
      exempted.error().context);
}

ports::Task<void> ContainerDaemon::prepare_guard_later() {
  for (bool is_there = false; !is_there;) {
    co_await timers_.sleep_until(timers_.now() + std::chrono::seconds(1));
    is_there = co_await prepare_guard();  // Not in the condition: g++ 12 makes a trap of that.
  }
}

core::Result<void> ContainerDaemon::record_for_shutdown(bool has_stopped_containers) const {
  const std::string folder = guard_folder(identity_);
  std::error_code ignored;
  const ShutdownRecord record{text_of(identity_.cluster),
                              std::filesystem::absolute(options_.config.docker_socket, ignored),
                              has_stopped_containers};
  (void)adapters::make_directories(folder);
  return adapters::write_run_record(folder + "/" + kShutdownRecordName, core::encoded(record));
}

ports::Task<void> ContainerDaemon::prepare_shutdown() {
  if (::geteuid() != 0) co_return;
  adapters::WorkerPool thread(1);
  auto prepared = record_for_shutdown(false);
  if (prepared) prepared = co_await thread.run(&install_shutdown_unit);
  if (prepared) co_return;
  spdlog::warn("a shutdown of this machine will not flush and unmount its CephFS drives: {}",
               prepared.error().context);
}

// ---- its life --------------------------------------------------------------------------------

/// On the thread that hears signals.
void ContainerDaemon::hear(int number) {
  const bool goes_off = is_machine_going_off();
  guard_.allow(goes_off ? kStepDownLimit : kStopLimit);
  asio::post(logic_, [this, number, goes_off] { on_signal(number, goes_off); });
}

void ContainerDaemon::on_signal(int number, bool machine_goes_off) {
  if (machine_goes_off) {
    spdlog::info(
        "stopping: the machine is shutting down; this node's instances will move to other nodes");
  } else {
    spdlog::info("stopping: received signal {}; containers keep running", number);
  }
  must_step_down_ = machine_goes_off;
  is_stop_asked_ = true;
  stop_asked_.notify_all();
}

ports::Task<void> ContainerDaemon::live() {
  if (const auto started = co_await start(); !started) die(started.error().context);
  while (!is_stop_asked_) co_await stop_asked_.wait();
  guard_.enter("containers to stop");
  if (must_step_down_) {
    const bool knows_containers = node_->reconciler().has_engine();
    co_await node_->step_down();
    (void)record_for_shutdown(knows_containers);  // Otherwise they get a second grace period.
  }
  co_await stop();
  logic_.stop();
}

ports::Task<core::Result<void>> ContainerDaemon::start() {
  guard_.arm([this](int number) { hear(number); }, kStopLimit);
  peers_->serve();
  ports::spawn(logic_.get_executor(), prepare_shutdown());
  // What runs here already is judged by the drives that are there: they have to be known first.
  co_await drives_->start();
  const bool has_docker = co_await prepare_guard();
  if (!has_docker) {
    spdlog::warn(
        "Docker is not responding at {}; this node cannot run containers until Docker responds",
        options_.config.docker_socket);
    ports::spawn(logic_.get_executor(), prepare_guard_later());
  }
  CO_TRY_VOID(co_await node_->start());
  ports::spawn(logic_.get_executor(), peers_->run_renewal(options_.config.data_dir));

  drivers::ContainerApiOptions api;
  api.modules = modules_->set();
  for (drivers::Module* module : api.modules.all()) node_->spawn(module->run());
  api.new_token = [this] { return new_token(); };
  api.seal_keys = [this](const std::string& key) { return seal_keys(peers_->identity(), key); };
  api.rotate_keys = [this] { return keys_->rotate(*node_); };
  api.worker = api_worker_.get_executor();
  api.secrets = keys_->secrets();
  api.process_samples = [this] {
    auto samples = process_samples();
    for (drivers::Sample& one : door_->samples()) samples.push_back(std::move(one));
    return samples;
  };
  api_ = std::make_unique<drivers::ContainerApi>(*node_, timers_, logic_.get_executor(),
                                                 door_->tokens(), std::move(api));
  door_->open(*api_, *node_);
  release_free_memory();  // What loading the log needed.
  spdlog::info("listening: API on {}, peers on {}", door_->text(), options_.config.address.text());
  spdlog::info("started: {} is node {}; containers will run once the node has confirmed a quorum",
               options_.config.name, core::raw(identity_.node));
  co_return core::Result<void>{};
}

ports::Task<void> ContainerDaemon::stop() {
  guard_.enter("requests in flight");
  co_await door_->close(kDrainLimit);
  guard_.enter("the node's background tasks to finish");
  co_await node_->stop();
  peers_->stop();
  spdlog::info("stopped");
}

}  // namespace app
