#pragma once

#include "base/adapters/files/worker_pool.h"
#include "containers/adapters/docker/docker_api.h"
#include "containers/ports/images.h"

namespace adapters {

/// The directory of Docker's images, given the response to `/info`. It reads containerd's files
/// below `system_root`, which is empty except in tests.
std::string find_image_directory(const std::string& info, const std::string& system_root);

/// Lists and removes Docker's images, and has Docker check registry logins.
class DockerImages final : public ports::LocalImages, public ports::RegistryCheck {
 public:
  explicit DockerImages(DockerApi& api) : api_(api) {}

  ports::Task<core::Result<std::optional<std::string>>> find(std::string name) override;
  ports::Task<core::Result<References>> list() override;
  ports::Task<core::Result<std::set<std::string>>> in_use() override;
  ports::Task<core::Result<void>> tag(std::string id, std::string name) override;
  ports::Task<core::Result<void>> remove(std::string reference) override;
  ports::Task<core::Result<ports::DockerDisks>> disks() override;
  ports::Task<core::Result<void>> verify(ports::RegistryCredentials credentials) override;

 private:
  DockerApi& api_;
  WorkerPool disk_{1};
};

}  // namespace adapters
