// Sends requests to a container node's API and all its modules. Each input gets a new simulated
// node. fuzz/base/api_script.h describes the input and the checks.

#include <chrono>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "base/core/check.h"
#include "base/drivers/access/access_handler.h"
#include "base/drivers/http/stranger_handler.h"
#include "base/web/page_handler.h"
#include "containers/model/state/format.h"
#include "containers/service/access_tokens.h"
#include "containers/service/api/api_handler.h"
#include "containers/service/api/api_routes.h"
#include "containers/service/modules/drives/drives_module.h"
#include "containers/service/modules/exec/exec_module.h"
#include "containers/service/modules/health/health_module.h"
#include "containers/service/modules/https/https_module.h"
#include "containers/service/modules/images/images_module.h"
#include "containers/service/modules/logs/logs_module.h"
#include "containers/service/modules/network/network_module.h"
#include "containers/service/modules/notifications/notifications_module.h"
#include "containers/service/modules/run/run_module.h"
#include "containers/service/modules/stats/stats_module.h"
#include "containers/service/modules/volumes/volumes_module.h"
#include "fuzz/base/api_script.h"
#include "sim/containers/container_host.h"
#include "sim/containers/modules/container_stats.h"
#include "sim/containers/modules/exec_runner.h"
#include "sim/containers/modules/images.h"
#include "sim/containers/modules/webhook_receivers.h"
#include "sim/containers/network/sim_network_probe.h"

namespace {

using fuzz::kNode;

/// Simulating more containers than this would take most of the fuzzer's time.
constexpr std::size_t kMaxInstances = 20;

drivers::ContainerNodeOptions founder_options() {
  drivers::ContainerNodeOptions options;
  options.node = kNode;
  options.cluster = core::ClusterIdentity{7, 8};
  options.facts.address = "10.0.0.1:1";
  options.first_peers[kNode] = options.facts.address;
  options.founding = container::FoundCluster{.identity = options.cluster,
                                             .label = "",
                                             .node = "a",
                                             .address = options.facts.address,
                                             .key = "key",
                                             .format_level = container::kNewestFormat};
  return options;
}

ports::Task<core::Result<void>> skip_key_rotation() {
  co_return core::Result<void>();
}

/// Replaces the operations that need the node's real keys.
drivers::ContainerApiOptions api_options() {
  drivers::ContainerApiOptions options;
  options.new_token = [] { return drivers::NewToken{"secret", "hash"}; };
  options.seal_keys = [](const std::string& key) {
    return container::RecoveryKey{.public_key = key, .sealing_key = "s", .authority_key = "a"};
  };
  options.rotate_keys = skip_key_rotation;
  options.secrets = container::SecretBox(sim::kSealingKey);
  return options;
}

void run_script(std::string_view script, sim::SimWorld& world, sim::ContainerHost& host) {
  drivers::ContainerNode& node = *host.daemon();
  const drivers::ModuleContext context = node.module_context();
  ports::Timers& timers = context.timers;
  auto& exit_logs = node.reconciler().exit_logs();
  const auto image_ports = std::make_shared<sim::SimImages>(host.machine());
  image_ports->valid_password = "secret";

  drivers::ExecModule exec(context, std::make_unique<sim::FakeExecRunner>(context.logic),
                           [](const std::string&) { return false; });
  drivers::ImagesModule images(context, {image_ports, image_ports, image_ports, image_ports}, {});
  drivers::LogsModule logs(context, exit_logs);
  drivers::StatsModule stats(context, std::make_unique<sim::FakeContainerStats>(timers), exit_logs);
  drivers::RunModule runs(context);
  drivers::DrivesModule drives(context, node.drives());
  drivers::VolumesModule volumes(context, {&host.volumes(), &host.volumes(), &host.copies()},
                                 [] {});
  drivers::ContainerApiOptions options = api_options();
  drivers::NetworkModule network(context, node.network(),
                                 std::make_unique<sim::SimNetworkProbe>(world, host.network()));
  options.modules = {&exec, &logs, &stats, &images, &volumes, &drives, &runs};
  options.modules.network = &network;
  drivers::HealthModule health(context, context.logic, [] { return cluster::Problems(); });
  sim::SimWebhookReceivers receivers(world);
  drivers::NotificationsModule notifications(context, receivers, health.problems());
  options.modules.health = &health;
  options.modules.notifications = &notifications;
  sim::SimInternet internet(world);
  drivers::HttpsModule https(context, context.logic, node.network(),
                             {internet, internet, host.proxy});
  options.modules.https = &https;
  for (drivers::Module* module : options.modules.all()) world.spawn(kNode, module->run());
  options.modules.volume_jobs = host.volume_jobs();  // The host runs it.

  // The order is that of ApiDoor.
  drivers::TokenBook book(fuzz::admin_token());
  drivers::ContainerApi api(node, timers, context.logic, book, options);
  drivers::AccessHandler access(api, book, drivers::api_needs, timers, {});
  drivers::StrangerHandler origins(access, true);
  app::PageHandler page(origins);

  drivers::AccessTokens stored_tokens(book);
  fuzz::run_api_script(script, world, page, [&] {
    if (node.view()->instances.size() > kMaxInstances) return false;
    world.run_for(std::chrono::milliseconds(500));
    stored_tokens.update(*node.view());
    return true;
  });
  world.kill(kNode);  // Its coroutines refer to the modules.
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  sim::SimWorld world(1);
  sim::SimTimers timers(world);
  sim::PeerNet net(timers, world.random());
  sim::RaftJudge judge;
  sim::DriveMarks marks;
  sim::SimBackupRemote backups(world);
  sim::ContainerHost host({world, net, judge, &marks, &backups}, founder_options(), true);
  host.files().mounted["shared"] = {.path = "/shared", .is_replicated = true, .id = "s"};
  host.machine().registry = {"good"};
  host.on_fatal = [](const core::Error&) { CHECK(false); };  // No request may end the node.
  host.on_log_fatal = [](const std::string&) { CHECK(false); };
  host.start_daemon();
  CHECK(world.run_until(
      [&host] { return host.daemon()->life() && !host.daemon()->status().is_fenced; }));
  run_script(std::string_view(reinterpret_cast<const char*>(data), size), world, host);
  return 0;
}
