#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "base/ports/signal.h"
#include "containers/service/service.h"
#include "tests/containers/support/container_world.h"

namespace tests {

/// A node of a cluster without nodes: what is proposed is applied at once, and a test says what a
/// leader and the nodes would.
class FakeContainerService final : public drivers::ContainerService {
 public:
  explicit FakeContainerService(ports::asio::any_io_executor executor)
      : changed_(std::move(executor)) {}

  container::StatePtr view() const override {
    return std::make_shared<container::State>(world.state());
  }
  drivers::ContainerStatus status() const override { return now; }
  ports::Task<core::Result<cmdlog::Outcome>> propose(container::Command command) override;
  ports::Task<void> changed(core::Index after) override;
  ports::Task<core::Result<std::string>> digest(std::string image) override;
  ports::Task<core::Result<container::Words>> retagged_services(core::NodeId node,
                                                                std::string stack) override;
  ports::Task<core::Result<drivers::PullStatus>> pull(core::NodeId node,
                                                      container::ImageRequest request) override;
  ports::Task<core::Result<drivers::StorageStates>> inspect_volumes(
      core::NodeId node, std::vector<container::Storage> storages) override;
  ports::Task<core::Result<container::ProjectContainers>> project_containers(core::NodeId,
                                                                             std::string) override {
    co_return container::ProjectContainers();
  }
  /// Proposals keep their files inline, so there are no uploads.
  ports::Task<core::Result<std::string>> read_upload(container::UploadRef upload) override {
    co_return core::fail(core::Errc::not_found, "no upload " + upload.digest);
  }

  ContainerWorld world;
  drivers::ContainerStatus now;
  std::optional<container::Command> overtaken_by;  // Gets into the log before the next proposal.
  bool has_leader = true;                          // Else proposals are refused as unavailable.
  std::map<std::string, std::string> digests;      // What registries say, by image.
  std::map<core::NodeId, core::Result<container::Words>> retagged;
  /// The result of pull() for each node. A node without an entry has every image.
  std::map<core::NodeId, core::Result<drivers::PullStatus>> pull_results;
  std::map<core::NodeId, drivers::StorageStates> stored;  // The storages that exist.
  std::vector<std::string> pulled;  // `IMAGE on NODE` for each call of pull().

 private:
  ports::Signal changed_;
};

}  // namespace tests
