#include "tests/containers/support/fake_container_service.h"

#include <utility>

namespace tests {

ports::Task<core::Result<cmdlog::Outcome>> FakeContainerService::propose(
    container::Command command) {
  if (!has_leader) co_return core::fail(core::Errc::unavailable, "there is no leader");
  if (overtaken_by) world.apply(*std::exchange(overtaken_by, std::nullopt));
  const cmdlog::Outcome outcome = world.run(command);
  changed_.notify_all();
  co_return outcome;
}

ports::Task<void> FakeContainerService::changed(core::Index after) {
  while (world.state().applied <= after) co_await changed_.wait();
}

ports::Task<core::Result<std::string>> FakeContainerService::digest(std::string image) {
  const auto found = digests.find(image);
  if (found == digests.end()) co_return core::fail(core::Errc::unknown, "no registry answers");
  co_return found->second;
}

ports::Task<core::Result<drivers::StorageStates>> FakeContainerService::inspect_volumes(
    core::NodeId node, std::vector<container::Storage> storages) {
  drivers::StorageStates states = stored[node];
  for (const container::Storage& storage : storages) states.try_emplace(storage);
  co_return states;
}

ports::Task<core::Result<drivers::PullStatus>> FakeContainerService::pull(
    core::NodeId node, container::ImageRequest request) {
  pulled.push_back(request.image + " on " + std::to_string(core::raw(node)));
  const auto found = pull_results.find(node);
  if (found != pull_results.end()) co_return found->second;
  drivers::PullStatus status;
  status.state = drivers::PullStatus::State::present;
  co_return status;
}

ports::Task<core::Result<container::Words>> FakeContainerService::retagged_services(
    core::NodeId node, std::string /*stack*/) {
  co_return retagged[node];
}

}  // namespace tests
