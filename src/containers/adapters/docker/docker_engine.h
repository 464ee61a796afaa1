#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/adapters/clock/asio_timers.h"
#include "containers/adapters/docker/docker_api.h"
#include "containers/adapters/docker/volume_growth.h"
#include "containers/ports/container_engine.h"
#include "containers/ports/images.h"

namespace adapters {

/// The containers of this machine's Docker, by the Engine API at its socket.
/// docs/internals/docker.md says what is asked of it and why.
class DockerEngine final : public ports::ContainerEngine {
 public:
  /// `config_path` is where `docker login` keeps its logins, for images; it need not be there.
  DockerEngine(ports::asio::any_io_executor executor, std::string socket_path,
               std::string config_path = "/root/.docker/config.json");

  ports::Task<core::Result<ports::EngineFacts>> facts() override;
  ports::Task<core::Result<std::vector<ports::ContainerSeen>>> list(std::string label,
                                                                    std::string value) override;
  ports::Task<core::Result<std::map<std::string, ports::EndedBy>>> endings(
      std::vector<std::string> ids) override;
  ports::Task<core::Result<std::string>> create(ports::ContainerConfig config) override;
  ports::Task<core::Result<void>> start(std::string id) override;
  ports::Task<core::Result<void>> stop(std::string id, std::string signal,
                                       core::Time grace) override;
  ports::Task<core::Result<void>> remove(std::string id) override;
  ports::Task<core::Result<void>> rename(std::string id, std::string name) override;
  ports::Task<core::Result<void>> pull(std::string image, bool always) override;
  ports::Task<core::Result<ports::ImageFacts>> inspect_image(std::string image) override;
  ports::Task<core::Result<std::string>> digest(std::string image) override;
  ports::Task<core::Result<ports::NetworkConfig>> ensure_network(
      ports::NetworkConfig config) override;
  ports::Task<core::Result<void>> remove_network(std::string name) override;
  ports::Task<core::Result<std::vector<ports::NetworkConfig>>> networks() override;
  ports::Task<core::Result<bool>> has_volume(std::string name) override;
  ports::Task<core::Result<void>> ensure_volume(ports::VolumeConfig config) override;
  ports::Task<core::Result<void>> remove_view(std::string name) override;
  ports::Task<core::Result<std::map<std::string, std::map<std::string, std::string>>>> volumes(
      std::string label, std::string value) override;
  ports::Task<core::Result<void>> wait(std::string label, std::string value) override;
  ports::Task<core::Result<std::unique_ptr<ports::OpenLog>>> open_log(
      std::string id, ports::LogRange range) override;

  /// For the other adapters that use this Docker.
  DockerApi& api() { return api_; }

  /// Returns the cluster's login for a registry, which takes precedence over `config_path`.
  std::function<std::optional<ports::RegistryCredentials>(const std::string& registry)>
      cluster_login;

 private:
  ports::Task<core::Result<std::string>> create_as_given(ports::ContainerConfig config);
  /// Removes a container that create() does not return, and hides it from list(). During its
  /// removal it would look like a container that has run and exited with code 0.
  ports::Task<core::Result<void>> discard(std::string id);
  ports::Task<core::Result<void>> fetch(std::string image);
  /// Sends the stop signal, and SIGKILL after `grace`. Returns once the process has exited.
  ports::Task<core::Result<void>> terminate(std::string id, std::string signal, core::Time grace);
  /// Waits until the container list shows that the container has exited. False: it timed out.
  ports::Task<bool> await_exit_listed(std::string id);
  /// All that its present process remembers, one a line.
  ports::Task<core::Result<std::string>> past_events(std::string filters);
  /// With the login for the image's registry, as it is at this moment: logins come and go.
  core::HttpHeaderText login_for(const std::string& image) const;

  DockerApi api_;
  const std::string config_path_;
  AsioTimers clock_;
  core::Time unrotated_until_{};  // Until then, Docker's default log is known to have no limit.
  std::map<std::string, core::Time> discarded_;  // By container ID.
  VolumeGrowth growth_{api_, clock_};
  std::weak_ptr<bool> network_turn_;  // Held by the frame that makes a network.
  std::uint64_t events_since_ns_;     // Later ones were not told yet. Docker keeps the last 256.
};

}  // namespace adapters
