#include "tests/containers/sim/volumes/api_cluster.h"

#include <fmt/format.h>

#include <array>
#include <utility>

#include "containers/model/state/format.h"
#include "containers/service/api/api_handler.h"
#include "containers/service/modules/run/run_module.h"
#include "containers/service/modules/volume_backups/volume_backups_module.h"
#include "containers/service/modules/volume_jobs/volume_jobs_module.h"
#include "containers/service/modules/volumes/volumes_module.h"
#include "containers/service/restore/cluster_restorer.h"
#include "tests/base/support/lone_exchange.h"

namespace sim {
namespace {

constexpr core::NodeId kOperatorProcess{100};

ports::Task<void> serve_exchange(drivers::ContainerApi& api,
                                 std::shared_ptr<tests::LoneExchange> exchange) {
  co_await api.handle(*exchange);
}

std::string skip_difference(const std::string& /*path*/, const std::string& /*before*/,
                            const std::string& /*after*/) {
  return "";
}

}  // namespace

class ApiCluster::Channel final : public ports::AdminChannel {
 public:
  explicit Channel(ApiCluster& cluster) : cluster_(cluster) {}
  ports::Task<core::Result<ports::AdminResponse>> send(ports::AdminRequest request) override {
    return cluster_.exchange(std::move(request));
  }

 private:
  ApiCluster& cluster_;
};

/// The parts of a daemon's process that ContainerHost does not have.
struct ApiCluster::Daemon {
  Daemon(drivers::ContainerNode& node, drivers::VolumeJobsModule* jobs, SimVolumeBackups& storage)
      : context(node.module_context()),
        volumes(context,
                {node.node_ports().volumes, node.node_ports().data, node.node_ports().copies},
                [&node] { node.reconciler().volumes().refresh_soon(); }),
        backups({jobs->context(), storage, storage, exec, node.node_ports().guard}),
        api(node, context.timers, context.logic, tokens, options(jobs)) {}

  drivers::ContainerApiOptions options(drivers::VolumeJobsModule* jobs) {
    drivers::ContainerApiOptions made;
    made.secrets = context.secrets;
    made.seal_keys = [](const std::string& key) {
      return container::RecoveryKey{.public_key = key, .sealing_key = "s", .authority_key = "a"};
    };
    made.modules.volumes = &volumes;
    made.modules.volume_jobs = jobs;
    made.modules.volume_backups = &backups;
    made.modules.run = &runs;
    return made;
  }

  drivers::ModuleContext context;
  drivers::VolumesModule volumes;
  drivers::RunModule runs{context};
  FakeExecRunner exec{context.logic};
  drivers::VolumeBackupsModule backups;
  drivers::TokenBook tokens;
  drivers::ContainerApi api;
};

/// One cluster. It outlives its successor's start, because the world has events for its machines.
struct ApiCluster::Site {
  Site(SimTimers& timers, core::Random& random) : net(timers, random) {}

  PeerNet net;
  RaftJudge judge;
  ContainerHosts hosts;
  std::vector<std::unique_ptr<SimVolumeBackups>> backups;
  std::array<std::shared_ptr<Daemon>, kNodes> daemons;
};

ApiCluster::ApiCluster(std::uint64_t seed)
    : world_(seed), client_(std::make_shared<Channel>(*this), drivers::kContainerApiName) {}

ApiCluster::~ApiCluster() {
  for (std::uint32_t node = 1; node <= kNodes; ++node) world_.kill(core::NodeId{node});
}

ContainerHost& ApiCluster::host(std::uint32_t node) {
  return *sites_.back()->hosts.at(node - 1);
}

SimVolumeBackups& ApiCluster::volume_backups(std::uint32_t node) {
  return *sites_.back()->backups.at(node - 1);
}

FakeExecRunner& ApiCluster::exec(std::uint32_t node) {
  return sites_.back()->daemons.at(node - 1)->exec;
}

void ApiCluster::note(const std::string& line) {
  trace_ += fmt::format("{:8.3f} {}\n", std::chrono::duration<double>(world_.now()).count(), line);
}

std::string ApiCluster::failure() const {
  return failure_.empty() ? sites_.back()->judge.breach() : failure_;
}

// ---- machines
// ------------------------------------------------------------------------------------

void ApiCluster::add_machine(std::uint32_t node) {
  Site& site = *sites_.back();
  drivers::ContainerNodeOptions options;
  options.node = core::NodeId{node};
  options.cluster = core::ClusterIdentity{7, sites_.size()};
  options.facts.address = fmt::format("n{}:1", node);
  options.first_peers[core::NodeId{1}] = "n1:1";
  if (node == 1) {
    options.founding = container::FoundCluster{.identity = options.cluster,
                                               .label = "",
                                               .node = "n1",
                                               .address = "n1:1",
                                               .key = "k1",
                                               .format_level = format_level};
  }
  ContainerWorld shared{world_, site.net, site.judge, &marks_, &remote_};
  shared.contents = &contents_;
  ContainerHost& made =
      *site.hosts.emplace_back(std::make_unique<ContainerHost>(shared, std::move(options), true));
  made.files().mounted = {{"shared", {.path = "/replicated", .is_replicated = true, .id = "s"}},
                          {"other", {.path = "/other", .is_replicated = true, .id = "o"}},
                          {"ssd", {.path = "/ssd", .is_replicated = false, .id = ""}}};
  made.reads_status = node == 1;
  made.log_line = [this, node](const std::string& line) {
    note(fmt::format("  n{}: {}", node, line));
  };
  made.on_log_fatal = [this](const std::string& why) { failure_ = "a daemon has ended: " + why; };
  made.on_fatal = [&made](const core::Error& error) { made.on_log_fatal(error.context); };
  site.backups.push_back(
      std::make_unique<SimVolumeBackups>(made.timers(), made.volumes(), backup_storage_));
  if (sites_.size() > 1 && keeps_data) {
    ContainerHost& old = *sites_[sites_.size() - 2]->hosts.at(node - 1);
    made.machine().volumes = old.machine().volumes;
    for (const auto& [storage, data] : old.volumes().all()) made.volumes().provide(storage) = *data;
  }
  on_machine(made);
}

void ApiCluster::start_daemon(std::uint32_t node) {
  std::shared_ptr<Daemon>& daemon = sites_.back()->daemons.at(node - 1);
  if (daemon) return;
  note(fmt::format("n{} starts", node));
  if (!host(node).has_power()) host(node).machine().start_engine();
  host(node).restore_power();
  host(node).start_daemon();
  daemon = std::make_shared<Daemon>(*host(node).daemon(), host(node).volume_jobs(),
                                    volume_backups(node));
  if (has_volume_backups) world_.spawn(core::NodeId{node}, daemon->backups.run());
}

void ApiCluster::start_all() {
  for (std::uint32_t node = 1; node <= kNodes; ++node) start_daemon(node);
}

void ApiCluster::kill_daemon(std::uint32_t node) {
  note(fmt::format("the daemon of n{} is killed", node));
  host(node).kill_daemon();
  sites_.back()->daemons.at(node - 1).reset();
}

void ApiCluster::cut_power(std::uint32_t node) {
  note(fmt::format("n{} loses its power", node));
  host(node).cut_power();
  host(node).machine().stop_engine();  // It would carry out the calls that are under way.
  sites_.back()->daemons.at(node - 1).reset();
}

core::Result<void> ApiCluster::join(std::uint32_t node) {
  const std::string name = fmt::format("n{}", node);
  const std::vector<container::Command> commands{
      container::IssueToken{.hash = name, .expires_ms = 1'900'000'000'000},
      container::AddNode{.token_hash = name, .name = name, .address = name + ":1", .key = name}};
  for (const container::Command& command : commands) {
    if (node > 1) TRY_VOID(world_.run(core::NodeId{1}, host(1).daemon()->propose(command)));
  }
  start_daemon(node);
  const auto votes = [&] {
    const auto members = host(1).consensus().standing().members;
    return host(node).daemon()->life() &&
           std::ranges::count(members, true, &ports::Member::is_voter) == node;
  };
  if (world_.run_until(votes, std::chrono::seconds(60))) return {};
  return core::fail(core::Errc::unavailable, name + " has not become a voter");
}

core::Result<void> ApiCluster::found() {
  for (std::uint32_t node = 1; node <= kNodes && !sites_.empty(); ++node) cut_power(node);
  if (!keeps_data) contents_.clear();
  sites_.push_back(std::make_unique<Site>(timers_, world_.random()));
  for (std::uint32_t node = 1; node <= kNodes; ++node) add_machine(node);
  for (std::uint32_t node = 1; node <= kNodes; ++node) TRY_VOID(join(node));
  TRY_VOID(post("/v1/settings/failover", {{"probe_interval", "500ms"},
                                          {"fence_timeout", "4s"},
                                          {"node_timeout", "6s"},
                                          {"stop_grace", "1s"}}));
  TRY_VOID(change(core::HttpMethod::put, "/v1/recovery-key", {{"public_key", "p"}}));
  world_.run_for(std::chrono::seconds(3));  // The nodes report their drives.
  const std::string url = fmt::format("/backup{}", sites_.size());
  TRY_VOID(change(core::HttpMethod::put, "/v1/backup", {{"url", url}}));
  return {};
}

// ---- requests
// ------------------------------------------------------------------------------------

ports::Task<core::Result<ports::AdminResponse>> ApiCluster::exchange(ports::AdminRequest request) {
  const auto& daemons = sites_.back()->daemons;
  auto index = static_cast<std::uint32_t>(world_.random().below(kNodes));
  while (!daemons.at(index)) index = (index + 1) % kNodes;
  if (!failure_.empty()) co_return core::fail(core::Errc::unavailable, failure_);
  const auto sent = std::make_shared<tests::LoneExchange>();
  sent->request_.method = request.method;
  sent->request_.target = std::move(request.target);
  sent->request_.body = std::move(request.body);
  sent->request_.fields.add("Content-Type", "application/json");
  const std::weak_ptr<Daemon> daemon = daemons.at(index);
  world_.spawn(core::NodeId{index + 1}, serve_exchange(daemons.at(index)->api, sent));
  while (sent->answers == 0 && !daemon.expired() && failure_.empty()) {
    co_await world_.pass(std::chrono::milliseconds(5));
  }
  if (sent->answers == 0) co_return core::fail(core::Errc::unknown, "the connection was lost");
  co_return ports::AdminResponse{sent->answer.status, std::string(sent->answer.body.at(0).view())};
}

ApiCluster::Response ApiCluster::get(const std::string& target) {
  return world_.run(kOperatorProcess, client_.change(core::HttpMethod::get, target, nullptr));
}

ApiCluster::Response ApiCluster::change(core::HttpMethod method, const std::string& target,
                                        Json body) {
  const bool removes = method == core::HttpMethod::remove;
  note(fmt::format("{} {} {}", removes ? "REMOVE" : "CHANGE", target, body.dump()));
  Response response = world_.run(kOperatorProcess, client_.change(method, target, std::move(body)));
  note(response ? "accepted: " + response->dump() : "refused: " + response.error().context);
  return response;
}

ApiCluster::Response ApiCluster::post(const std::string& target, Json body) {
  return change(core::HttpMethod::post, target, std::move(body));
}

core::Result<std::string> ApiCluster::send(ports::AdminRequest request) {
  return world_.run(kOperatorProcess, client_.send(std::move(request)));
}

const std::vector<SimBackupRemote::Commit>& ApiCluster::backups() {
  return remote_.branches[{fmt::format("/backup{}", sites_.size()), "main"}];
}

core::Result<void> ApiCluster::restore(const core::FileTree& files) {
  TRY(container::Backup backup, container::read_backup(files));
  TRY(backup, open_backup(std::move(backup), container::SecretBox(kSealingKey)));
  TRY(auto steps, drivers::restore_steps(backup, {}));
  for (const drivers::RestoreStep& step : steps)
    note("RESTORE " + step.target + " " + step.body.dump() + core::json_of(step.deploy).dump());
  drivers::ClusterRestorer restorer(client_, skip_difference,
                                    [this](const std::string& line) { note(line); });
  auto done = world_.run(kOperatorProcess, restorer.compare(steps));
  if (done) done = world_.run(kOperatorProcess, restorer.apply(steps));
  if (!done) note("refused: " + done.error().context);
  return done;
}

}  // namespace sim
