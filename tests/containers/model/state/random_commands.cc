#include "tests/containers/model/state/random_commands.h"

#include <iterator>
#include <string>

#include "containers/model/spec/parts.h"
#include "containers/model/state/features.h"
#include "tests/containers/model/state/random_mount_commands.h"
#include "tests/containers/model/state/random_volume_commands.h"
#include "tests/containers/support/container_world.h"

namespace tests {
namespace {

using container::Command;
using container::InstanceKey;
using container::InstanceRow;
using container::make_ipv4;
using container::State;
using core::Index;
using core::NodeId;

/// Makes commands that fit `state`, and spoils some of them.
class Proposer {
 public:
  Proposer(core::Random& random, const State& state) : random_(random), state_(state) {}

  Command draw() {
    if (!state_.cluster.identity.is_known()) return found();
    if (state_.cluster.supports(container::feature::kStorageFencing) && random_.chance(15)) {
      return random_mount_command(random_, state_);
    }
    if (state_.cluster.supports(container::feature::kVolumeRows) && random_.chance(12)) {
      return random_volume_command(random_, state_);
    }
    if (state_.cluster.supports(container::feature::kVolumeBackups) && random_.chance(4)) {
      return random_backup_command(random_, state_);
    }
    if (state_.cluster.supports(container::feature::kOwnStorage) && random_.chance(1)) {
      container::SetCeph command;
      command.row = state_.ceph;
      command.row.fsid = std::to_string(below(2));
      return command;
    }
    if (state_.cluster.supports(container::feature::kNotifications) && random_.chance(2)) {
      return notification_command();
    }
    if (state_.cluster.supports(container::feature::kHttps) && random_.chance(4)) {
      return https_command();
    }
    if (has_operations() && random_.chance(20)) return operations_command();
    switch (random_.below(33)) {
      case 0:
      case 1: return deploy();
      case 2: return node_command();
      case 3: return join();
      case 4: return container::TakeLead{.life = life(node()), .term = state_.lead.term + below(2)};
      case 5:
      case 6: return set_reachable();
      case 7:
      case 8: return withdraw();
      case 9:
      case 10: return report();
      case 11:
      case 12:
      case 13: return confirm();
      case 14: return give_up();
      case 15: return settings();
      case 16: return move();
      case 17: return file();
      case 18:
        if (state_.cluster.generation == 1) return place();
        return container::ReclaimDrive{.lead = lead(), .drive = "shared", .at_ms = time()};
      case 19: return backup();
      case 20: return access();
      case 21:
        if (random_.chance(50))
          return container::SetFormatLevel{.level = static_cast<std::uint32_t>(2 + below(2)),
                                           .at_ms = time()};
        return container::StopNode{.life = life(node()), .at_ms = time()};
      case 22:
      case 23: return network_command();
      case 24:
      case 25: return floating_ip();
      default: return place();
    }
  }

 private:
  std::uint64_t below(std::uint64_t n) { return random_.below(n); }
  core::WallMs time() { return static_cast<core::WallMs>(below(1'000)); }

  /// One of those that are there; the default of its type if there is none, or now and then.
  template <class Map>
  typename Map::value_type one_of(const Map& map) {
    if (map.empty() || random_.chance(2)) return {};
    return *std::next(map.begin(), static_cast<std::ptrdiff_t>(below(map.size())));
  }

  NodeId node() { return one_of(state_.nodes).first; }
  core::Life life(NodeId id) {
    const auto row = state_.nodes.find(id);
    const auto epoch = row == state_.nodes.end() ? 1 : core::raw(row->second.epoch);
    return {id, core::Epoch{epoch - (random_.chance(3) ? 1 : 0)}};
  }
  Index lead() { return random_.chance(3) ? Index{below(50)} : state_.lead.index; }

  Command found() {
    container::FoundCluster found{
        .identity = {1, 2}, .label = "test", .node = "n1", .address = "n1:1", .key = "k1"};
    if (random_.chance(40)) found.format_level = container::kNewestFormat;
    return found;
  }

  Command notification_command() {
    const std::string name = "hook" + std::to_string(below(2));
    const auto [webhook, row] = one_of(state_.notifications.webhooks);
    switch (below(6)) {
      case 0: return container::SetWebhook{name, {.encrypted_url = std::to_string(below(2))}, 1};
      case 1: return container::RemoveWebhook{name, time()};
      case 2: return container::SetHeartbeat{"url", below(3), time()};
      case 3:
        return container::ReportDelivery{webhook, row.version,
                                         row.outbox.empty() ? Index{} : row.outbox[0]->index,
                                         random_.chance(30) ? "refused" : ""};
      default: break;
    }
    cluster::Problem problem;
    problem.kind = std::to_string(below(3));
    return container::RecordProblems{
        lead(), state_.notifications.recorded, {problem}, {std::to_string(below(3))}, time()};
  }

  std::string drawn_domain() { return "d" + std::to_string(below(3)) + ".test"; }

  Command https_command() {
    const container::HttpsState& https = state_.https;
    const auto [domain, row] = one_of(https.domains);
    const std::string failure = random_.chance(50) ? "refused" : "";
    switch (below(6)) {
      case 0: return container::SetHttps{{.is_enabled = random_.chance(90)}, https.version, time()};
      case 1:
        return container::ReportDomain{
            lead(), drawn_domain(), {container::DomainCheck::Result::ok, failure, true}, time()};
      case 2: return container::BeginOrder{lead(), domain, row.order, time()};
      case 3: return container::EndOrder{domain, row.order, failure, random_.chance(50)};
      case 4:
        return container::ClaimAddress{life(node()), https.address.version, random_.chance(20)};
      default: return container::ReportAddress{https.address.version, failure, time()};
    }
  }

  bool has_operations() const { return state_.cluster.supports(container::feature::kOperations); }

  /// The next step towards a serving run and its release, which random commands rarely reach.
  Command start_first_step() {
    for (const auto& [run, row] : state_.leaving) {
      if (row.is_serving && random_.chance(50)) return container::ReleaseRun{lead(), run};
    }
    const auto found = state_.instances.find({"first", "x", 1});
    if (found == state_.instances.end()) {
      container::ServiceSpec spec = service("x");
      spec.update.is_start_first = true;
      return container::DeployStack{"first", stack({spec}), "", {}};
    }
    const auto& [key, row] = *found;
    if (row.node == NodeId{}) return container::PlaceInstance{lead(), key, row.epoch, node()};
    container::Seen seen;
    seen.state = container::RunState::running;
    if (row.seen == seen) return container::WithdrawInstance{lead(), key, row.epoch, time(), true};
    return container::ReportInstances{life(row.node), {{{key, row.epoch}, seen}}};
  }

  Command operations_command() {
    if (random_.chance(50)) return start_first_step();
    const auto [name, stack] = one_of(state_.stacks);
    const std::string registry = "registry" + std::to_string(below(3));
    switch (below(10)) {
      case 0: return container::SetRegistryLogin{registry, {"ann", std::to_string(below(2)), 1}};
      case 1: return container::RemoveRegistryLogin{registry, time()};
      case 2:
      case 3: return container::RestartService{name, one_of(stack.spec.services).first, time()};
      case 4:
      case 5: return container::ReleaseRun{lead(), one_of(state_.leaving).first};
      case 6: return roll_back(name, stack);
      default: break;
    }
    const auto [service, update] = one_of(stack.updates);
    return container::SetUpdatePhase{
        .lead = lead(),
        .stack = name,
        .service = service,
        .since = random_.chance(5) ? Index{below(50)} : update.since,
        .phase = container::UpdatePhase{static_cast<std::uint8_t>(below(7))},
        .why = random_.chance(50) ? "it exited" : "",
        .at_ms = time()};
  }

  Command roll_back(const std::string& name, const container::StackRow& stack) {
    if (stack.history.empty()) return deploy();
    const container::StackVersion& earlier = *stack.history[below(stack.history.size())];
    return container::DeployStack{
        .name = name,
        .spec = earlier.spec,
        .source = earlier.source,
        .variables = earlier.variables,
        .cause = {.kind = container::DeployCause::Kind::rollback, .restores = earlier.version},
        .base = random_.chance(10) ? earlier.version : stack.version};
  }

  void add_update_options(container::ServiceSpec& spec) {
    spec.updates_at_once = static_cast<std::uint32_t>(below(3));
    spec.update.is_start_first = random_.chance(60);
    spec.update.on_failure = container::OnUpdateFailure{static_cast<std::uint8_t>(below(3))};
    if (random_.chance(30)) spec.rollback = container::UpdatePace{0, {random_.chance(50)}};
    if (random_.chance(30)) spec.stop_delay_ms = below(2'000);
    spec.replaces_unhealthy = random_.chance(30);
    spec.is_job = random_.chance(10);
    spec.runs_once = random_.chance(10);
  }

  Command join() {
    if (random_.chance(10)) return container::RevokeToken{.hash = one_of(state_.tokens).first};
    const std::string name = "n" + std::to_string(below(9) + 1);
    if (random_.chance(50)) {
      return container::IssueToken{.hash = name,
                                   .role = container::NodeRole{static_cast<std::uint8_t>(below(2))},
                                   .expires_ms = time()};
    }
    return container::AddNode{.token_hash = one_of(state_.tokens).first,
                              .name = name,
                              .address = name + ":1",
                              .key = name,
                              .at_ms = time() / 2};
  }

  container::NodeFacts facts() {
    container::NodeFacts facts = ContainerWorld::facts(1);
    if (random_.chance(10)) facts.drives.clear();
    if (random_.chance(10)) facts.drives["shared"].id = "another";
    if (random_.chance(10)) facts.drives["shared"].is_replicated = false;
    if (random_.chance(10)) facts.fences = {"shared"};
    facts.has_guard = random_.chance(95);
    facts.newest_format = random_.chance(95) ? 3 : 2;
    if (has_operations()) facts.newest_format = container::kNewestFormat;
    facts.labels["zone"] = random_.chance(50) ? "x" : "y";
    if (random_.chance(90)) facts.network.public_key = "key";
    if (random_.chance(10)) facts.network.unreached = {node()};
    if (random_.chance(10)) facts.network.routes = {{{make_ipv4(10, 84, 0, 0), 26}, true}};
    return facts;
  }

  Command backup() {
    container::BackupPlace place;
    if (random_.chance(90)) place.url = "/" + std::to_string(below(2));
    const container::BackupRow& row = state_.backup;
    switch (below(4)) {
      case 0:
        return container::SetRecoveryKey{.key = {.public_key = "p",
                                                 .sealing_key = std::to_string(below(2)),
                                                 .authority_key = "a"}};
      case 1: return container::SetBackup{.place = place, .seen = row.version, .at_ms = time()};
      default:
        return container::ReportBackup{.lead = lead(),
                                       .version = row.version,
                                       .saved = row.changed,
                                       .commit = "c",
                                       .problem = random_.chance(50) ? "it is full" : "",
                                       .at_ms = time()};
    }
  }

  Command node_command() {
    const NodeId id = node();
    switch (below(6)) {
      case 0: return container::RemoveNode{.node = id, .at_ms = time()};
      case 1:
        return container::SetRole{.node = id,
                                  .role = container::NodeRole{static_cast<std::uint8_t>(below(2))}};
      case 2:
        return container::SetAvailability{
            .node = id,
            .availability = container::Availability{static_cast<std::uint8_t>(below(4))}};
      case 3: return container::DescribeNode{.life = life(id), .facts = facts()};
      default: return container::StartNode{.node = id, .token = below(99) + 1, .facts = facts()};
    }
  }

  Command set_reachable() {
    const auto [id, row] = one_of(state_.nodes);
    if (random_.chance(10)) return container::StopNode{.life = life(id), .at_ms = time()};
    return container::SetReachable{
        .lead = lead(),
        .node = id,
        .reachable = random_.chance(5) ? row.is_reachable : !row.is_reachable,
        .seen = random_.chance(5) ? Index{below(50)} : row.flagged,
        .at_ms = time()};
  }

  container::ServiceSpec drawn_service(const std::string& name) {
    constexpr const char* kPaths[] = {"", "a", "a/b", "a-b", "c"};
    const bool writes = random_.chance(60);
    container::ServiceSpec spec = writes ? writer(name, kPaths[below(5)]) : service(name);
    spec.is_global = random_.chance(10);
    spec.replicas = static_cast<std::uint32_t>(below(3));
    spec.may_share_writers = random_.chance(40);
    if (random_.chance(20)) spec.image = "busybox:2";
    if (random_.chance(20)) spec.mounts.emplace_back();
    if (random_.chance(20)) spec.constraints.push_back({.key = "node.labels.zone", .value = "x"});
    if (has_operations()) add_update_options(spec);
    return spec;
  }

  /// Puts services on a network of the stack's own, and on one that stacks can share.
  void add_cluster_networks(container::StackSpec& spec) {
    container::NetworkSpec own;
    own.is_cluster = true;
    container::NetworkSpec shared = own;
    shared.name = network_name();
    shared.is_external = random_.chance(30);
    shared.is_internal = random_.chance(10);
    spec.networks = {{"own", own}, {"shared", shared}};
    for (auto& [name, service] : spec.services) {
      if (random_.chance(80)) service.networks.push_back({.network = "own", .aliases = {"alias"}});
      if (random_.chance(50)) service.networks.push_back({.network = "shared", .aliases = {}});
      if (service.may_share_writers && random_.chance(30)) service.replicas = 8;
      service.is_dns_round_robin = random_.chance(30);
      if (!random_.chance(20)) continue;
      service.ports.push_back({.host_ip = "",
                               .host_port = static_cast<std::uint16_t>(80 + below(4)),
                               .container_port = 80,
                               .mode = container::PortMode::ingress});
    }
  }

  std::string network_name() { return "net" + std::to_string(below(3)); }

  /// The ranges and subnets are small, so that both run out.
  Command network_settings() {
    container::NetworkSettings settings;
    settings.is_enabled = random_.chance(80);
    settings.range = {make_ipv4(10, 84, random_.chance(80) ? 0 : 1, 0), 24};
    settings.subnet_prefix = random_.chance(95) ? 27 : 28;
    if (random_.chance(80)) settings.floating_ip = make_ipv4(192, 0, 2, random_.chance(50) ? 8 : 9);
    return container::SetNetworkSettings{
        .settings = settings,
        .seen = random_.chance(5) ? Index{below(50)} : state_.network.settings_version,
        .at_ms = time()};
  }

  Command network_command() {
    switch (below(4)) {
      case 0: return network_settings();
      case 1: return container::CreateNetwork{network_name(), random_.chance(20), time()};
      case 2: return container::RemoveNetwork{network_name(), time()};
      default: return container::SetSuspect{lead(), node(), random_.chance(50)};
    }
  }

  Command floating_ip() {
    const container::FloatingIpRow& row = state_.network.floating;
    const Index seen = random_.chance(5) ? Index{below(50)} : row.version;
    switch (below(3)) {
      case 0: return container::WithdrawFloatingIp{.lead = lead(), .seen = seen};
      case 1:
        return container::ReleaseFloatingIp{.life = life(random_.chance(80) ? row.holder : node()),
                                            .seen = seen};
      default: return container::GrantFloatingIp{lead(), seen, node(), time()};
    }
  }

  Command deploy() {
    const std::string name = "s" + std::to_string(below(4));
    if (random_.chance(15)) return container::RemoveStack{.name = name, .at_ms = time()};
    std::vector<container::ServiceSpec> services;
    for (const char* service : {"x", "y"}) {
      if (random_.chance(80)) services.push_back(drawn_service(service));
    }
    container::StackSpec spec = stack(services);
    if (random_.chance(40)) add_cluster_networks(spec);
    for (auto& [service, one] : spec.services) {
      if (!state_.https.settings.is_enabled || !is_on_cluster_network(spec, one)) continue;
      one.domains = {{.domain = drawn_domain()}};
    }
    if (random_.chance(30)) {
      spec.configs["text"].external = "f" + std::to_string(below(2));
      for (auto& [service, one] : spec.services) one.files = {{.source = "text", .target = "/a"}};
    }
    return container::DeployStack{
        .name = name, .spec = std::move(spec), .source = "", .variables = {}, .at_ms = time()};
  }

  Command file() {
    const container::FileKey key{random_.chance(10), "f" + std::to_string(below(2))};
    if (random_.chance(20)) return container::RemoveFile{.file = key, .at_ms = time()};
    const auto found = state_.files.find(key);
    const bool is_there = found != state_.files.end() && random_.chance(95);
    return container::PutFile{.file = key,
                              .text = std::to_string(below(5)),
                              .seen = is_there ? found->second.version : Index{},
                              .at_ms = time()};
  }

  Command rotation() {
    if (random_.chance(10)) return container::RotateKeys{.authority = std::to_string(below(3))};
    return container::ReportRotation{
        .node = node(), .authority = state_.rotation.authority, .step = state_.rotation.step};
  }

  Command access() {
    if (random_.chance(50)) return rotation();
    if (random_.chance(30)) return container::SetDefaultDrive{std::to_string(below(2)), time()};
    const std::string name = "t" + std::to_string(below(3));
    if (random_.chance(40)) return container::RevokeAccess{.name = name, .at_ms = time()};
    return container::GrantAccess{
        .name = name, .fields = {{"grants", std::to_string(below(2))}}, .at_ms = time()};
  }

  Command place() {
    const auto [key, row] = one_of(state_.instances);
    const container::ServiceSpec* spec = container::find_spec(state_, key);
    const bool is_global = spec != nullptr && spec->is_global;
    return container::PlaceInstance{
        .lead = lead(),
        .instance = key,
        .epoch = random_.chance(3) ? below(50) : row.epoch,
        .node = is_global ? NodeId{static_cast<std::uint32_t>(key.slot)} : node(),
        .at_ms = time()};
  }

  Command withdraw() {
    const auto [key, row] = one_of(state_.instances);
    return container::WithdrawInstance{
        .lead = lead(),
        .instance = key,
        .epoch = row.epoch - (random_.chance(3) ? 1 : 0),
        .keeps_serving = has_operations() && random_.chance(60),
        .runs_again =
            state_.cluster.supports(container::feature::kComposeParity) && random_.chance(30)};
  }

  Command report() {
    const auto [key, row] = one_of(state_.instances);
    container::Seen seen;
    seen.state = container::RunState{static_cast<std::uint8_t>(below(10))};
    // Only a running container can be outdated, or keep serving.
    if (has_operations() && random_.chance(60)) seen.state = container::RunState::running;
    return container::ReportInstances{.life = life(random_.chance(95) ? row.node : node()),
                                      .reports = {{{key, row.epoch}, seen}}};
  }

  Command confirm() {
    const auto [run, row] = one_of(state_.leaving);
    return container::ConfirmStopped{
        .life = life(random_.chance(95) ? row.node : node()),
        .run = run,
        .withdrawn = random_.chance(5) ? Index{below(50)} : row.withdrawn};
  }

  Command give_up() {
    const auto [run, row] = one_of(state_.leaving);
    const container::NodeRow* node = container::find_node(state_, row.node);
    const Index flagged = node == nullptr || random_.chance(5) ? Index{below(50)} : node->flagged;
    if (random_.chance(20)) return container::ConfirmDown{.node = row.node, .flagged = flagged};
    return container::GiveUpRun{.lead = lead(),
                                .run = run,
                                .flagged = flagged,
                                .why = container::GivenUp{static_cast<std::uint8_t>(below(4))}};
  }

  Command settings() {
    if (random_.chance(60)) {
      return container::AcknowledgeSettings{.life = life(node()),
                                            .settings = state_.settings_version};
    }
    container::FailoverSettings settings;
    settings.fence_timeout_ms = (below(30) + 3) * 1'000;
    settings.stop_grace_ms = below(60'000);
    settings.handover = container::Handover{static_cast<std::uint8_t>(below(3))};
    return container::SetFailoverSettings{.settings = settings};
  }

  Command move() {
    const auto [key, row] = one_of(state_.instances);
    return container::MoveInstance{.instance = key,
                                   .epoch = row.epoch,
                                   .to = node(),
                                   .at_ms = time(),
                                   .leaves_volumes = random_.chance(50)};
  }

  core::Random& random_;
  const State& state_;
};

}  // namespace

container::Command random_command(core::Random& random, const container::State& state) {
  return Proposer(random, state).draw();
}

}  // namespace tests
