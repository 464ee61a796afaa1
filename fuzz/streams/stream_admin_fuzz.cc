// Sends requests to the handlers of a stream node's admin listener. Each input gets a new simulated
// cluster of two nodes. fuzz/base/api_script.h describes the input and the checks.

#include <chrono>
#include <cstdint>
#include <string_view>

#include "base/core/check.h"
#include "base/drivers/access/access_handler.h"
#include "base/web/page_handler.h"
#include "fuzz/base/api_script.h"
#include "sim/streams/cluster.h"
#include "streams/http/admin/node_admin.h"
#include "streams/http/admin_handler.h"
#include "streams/http/operator_handler.h"
#include "streams/http/stream_handler.h"
#include "streams/kafka/groups/group_coordinator.h"
#include "streams/node/backup/backup_coordinator.h"
#include "streams/node/stream_tokens.h"
#include "tests/streams/sim/chains.h"

namespace {

using fuzz::kNode;

void run_script(std::string_view script, sim::Cluster& cluster) {
  sim::SimWorld& world = cluster.shared().world;
  sim::SimTimers& timers = cluster.find(kNode)->timers();
  drivers::Node& node = *cluster.find(kNode)->process().node();
  drivers::Engine& engine = *node.engine();
  const auto logic = world.executor(kNode);

  drivers::HttpMetrics metrics;
  drivers::GroupCoordinator coordinator(engine, {}, core::Random(1));
  drivers::StreamHandler streams(engine, logic, {logic}, timers, metrics,
                                 {.engine = &engine, .groups = &coordinator});

  drivers::TokenBook book(fuzz::admin_token());
  drivers::NodeAdmin service(node);
  drivers::BackupCoordinator backups(engine);
  drivers::StreamTokenKeeper keeper(engine);

  // The order is that of StreamNode::admin_front.
  drivers::AdminHandler admin({logic, &service, &metrics, &node, &backups, &keeper, &book});
  drivers::OperatorHandler operators(admin, streams, {});
  const auto needs = [](const auto& request) { return drivers::admin_needs(request, {}); };
  drivers::AccessHandler access(operators, book, needs, timers, {});
  app::PageHandler page(access);

  world.spawn(kNode, coordinator.janitor.run());
  world.spawn(kNode, backups.run());
  drivers::StreamTokens stored_tokens(book);
  fuzz::run_api_script(script, world, page, [&] {
    world.run_for(std::chrono::milliseconds(300));
    stored_tokens.update(node.proposer().view());
    return true;
  });
  world.kill(kNode);  // Its coroutines refer to the handlers.
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  sim::SimWorld world(1);
  sim::SimLogStore log;
  sim::SimStore store(world);
  sim::SimLeaseStore lease(world);
  sim::Cluster cluster({world, log, store, lease, sim::make_chains}, 2, {});
  for (std::size_t i = 0; i < cluster.size(); ++i) {
    sim::StreamNode& process = cluster.node(i).process();
    process.on_give_up = [](const core::Error&) { CHECK(false); };  // No request may end a node.
    process.start();
    CHECK(world.run_until([&process] { return process.is_up(); }));
  }
  run_script(std::string_view(reinterpret_cast<const char*>(data), size), cluster);
  return 0;
}
