#pragma once

#include <functional>
#include <map>
#include <string>
#include <vector>

#include "base/ports/signal.h"
#include "containers/ports/container_engine.h"
#include "sim/base/world.h"
#include "sim/containers/machine.h"

namespace sim {

/// What goes wrong between one daemon and its engine. What the engine's process itself does is the
/// machine's matter.
struct EngineFaults {
  std::uint64_t lost_answers = 0;  // In percent; answered `unknown` at the limit: it happened.
  core::Time least_latency = std::chrono::milliseconds(1);
  core::Time most_latency = std::chrono::milliseconds(20);
};

/// One daemon's way to the containers of its machine. What was asked happens even if the daemon
/// dies.
class SimEngine final : public ports::ContainerEngine {
 public:
  /// `executor` is where the daemon runs.
  SimEngine(SimWorld& world, SimMachine& machine, asio::any_io_executor executor);
  ~SimEngine() override;

  EngineFaults& faults() { return faults_; }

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

 private:
  friend class SimMachine;

  /// Has the engine do `work`, and waits for its answer until `limit`.
  template <class T>
  ports::Task<core::Result<T>> ask(std::function<core::Result<T>()> work, core::Time limit);
  /// Until something changes, or `when`.
  ports::Task<void> changed_or(core::Time when);
  ports::Task<bool> ends_by(std::string id, core::Time when);
  core::Time draw_latency();

  SimWorld& world_;
  SimMachine& machine_;
  ports::Signal changed_;
  EngineFaults faults_;
};

}  // namespace sim
