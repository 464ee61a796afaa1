#include "containers/service/runtime/storage_fences.h"

#include <fmt/format.h>

#include <boost/asio/co_spawn.hpp>
#include <boost/asio/detached.hpp>
#include <chrono>
#include <utility>

#include "containers/model/placement/drives.h"

namespace drivers {
namespace {

constexpr core::Time kPause = std::chrono::seconds(5);  // After a try that failed.

ports::SilentNode described(const container::State& state, core::NodeId id) {
  const container::NodeRow& node = *find_node(state, id);
  return {id, node.name, node.facts.address, node.facts.hostname};
}

}  // namespace

std::optional<std::string> StorageFences::find_obstacle(const container::State& state,
                                                        const container::GiveUpRun& command) {
  const auto row = state.leaving.find(command.run);
  if (row == state.leaving.end()) return std::nullopt;
  const core::NodeId node = row->second.node;
  std::optional<std::string> obstacle;
  for (const container::Claim& claim : row->second.claims) {
    if (ports_.storage == nullptr || !ports_.storage->covers(claim.drive)) {
      if (!can_be_fenced(state, claim.drive)) continue;
      obstacle = fmt::format(
          "the storage of drive {} must fence node {} first, but the leader has no fence_command "
          "for that drive",
          claim.drive, find_node(state, node)->name);
      continue;
    }
    TryPtr& one = tries_[{claim.drive, node, command.flagged}];
    if (!one) one = std::make_shared<Try>();
    if (one->has_worked) continue;
    if (!one->is_running && one->again <= ports_.timers.now()) {
      one->is_running = true;
      ports::asio::co_spawn(ports_.executor,
                            shut_out(ports_, one, claim.drive, described(state, node)),
                            ports::asio::detached);
    }
    obstacle =
        fmt::format("the storage of drive {} must fence node {} first{}", claim.drive,
                    find_node(state, node)->name, one->problem.empty() ? "" : ": " + one->problem);
  }
  return obstacle;
}

ports::Task<void> StorageFences::shut_out(const ContainerNodePorts& ports, TryPtr one,
                                          std::string drive, ports::SilentNode node) {
  const auto done = co_await ports.storage->shut_out(std::move(drive), std::move(node));
  one->is_running = false;
  one->has_worked = done.has_value();
  one->problem = done ? "" : done.error().context;
  one->again = ports.timers.now() + kPause;
}

}  // namespace drivers
