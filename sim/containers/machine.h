#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "containers/model/network/ipv4.h"
#include "containers/ports/container_engine.h"
#include "sim/base/world.h"

namespace sim {

/// How containers of an image behave. One that nothing is said of runs until it is told to stop.
struct SimProgram {
  core::Time stops_after = std::chrono::milliseconds(10);  // Once it was told to.
  bool ignores_signals = false;                            // Only a kill ends it.
  bool cannot_start = false;
  std::optional<core::Time> ends_after;                       // By itself.
  std::int64_t exit_code = 0;                                 // Then.
  core::Time healthy_after = std::chrono::milliseconds(100);  // If it has a health check.
  std::vector<std::string> volumes = {};                      // The image's VOLUME paths.
  bool fails_health_check = false;  // It becomes unhealthy after `healthy_after`.
};

class SimEngine;

/// One machine with containers, and the engine's own process. Kept by the world: it survives the
/// daemon, and a daemon's engine (sim/containers/engine.h) is one way to it.
class SimMachine {
 public:
  explicit SimMachine(SimWorld& world) : world_(world) {}
  SimMachine(const SimMachine&) = delete;
  SimMachine& operator=(const SimMachine&) = delete;

  std::map<std::string, SimProgram> programs;  // By image.
  std::set<std::string> images;                // That are here.
  std::set<std::string> registry;              // That can be fetched.
  std::map<std::string, std::string> digests;  // What it says of some names.
  std::map<std::string, int> retags;  // How often each image name was given to another image.
  std::string image_id(const std::string& image) const {
    return image + "#" + std::to_string(retags.contains(image) ? retags.at(image) : 0);
  }
  std::map<std::string, ports::VolumeConfig> volumes;
  std::optional<core::Error> copy_error;  // The result of copying an image's files into a view.
  std::set<std::string> missing_paths;    // Binds of them are refused.
  core::Time pull_takes = std::chrono::milliseconds(500);
  /// Meanwhile the network is still reported as existing, but no container can start in it.
  core::Time network_removal_takes{};
  std::uint64_t starts_without_network = 0;  // Starts that were refused for a missing network.
  bool keeps_containers =
      true;  // They go on when the engine starts again (live-restore, rule Q37).

  bool ignores_parents = false;  // Its containers do not lie where a guard looks.
  bool is_stuck = false;         // No container ends, as one that waits for its storage does not.
  bool hides_exits = false;      // Exited containers are listed as running.
  std::uint64_t generation = 1;  // Of the cluster that the machine's daemon belongs to.

  /// Whether the container of that span is in a call that hangs. If it is killed, its span ends,
  /// because it runs no more code, but it stays in its cgroup and Docker shows it as running.
  std::function<bool(std::size_t span)> is_blocked = [](std::size_t) { return false; };
  /// Call it when `is_blocked` may have changed.
  void finish_blocked_exits();

  /// The engine's process hangs: what it is asked waits, and happens once it goes on. Containers
  /// run.
  void hang();
  void resume();
  /// It is not there: nothing that it was asked and has not done will happen.
  void stop_engine();
  void start_engine();

  /// Power is cut: nothing runs any more, and the engine starts with the machine.
  void power_off();

  /// A fixed address of a container.
  struct Endpoint {
    std::string network;  // Docker's name.
    container::Subnet subnet;
    container::Ipv4 address = 0;
    bool is_internal = false;
    std::uint64_t generation = 1;  // The machine's, when the container was created.
  };

  /// One stretch of a container's running. For checkers: who wrote when.
  struct Span {
    std::string id;
    ports::ContainerConfig config;
    core::Time began;
    std::optional<core::Time> ended;
    std::vector<Endpoint> endpoints = {};
    std::optional<core::Time> signalled = {};  // When it first received its stop signal.
    std::uint64_t generation = 1;              // The machine's, when the container was created.
  };
  const std::vector<Span>& spans() const { return spans_; }

  /// Called for each new span.
  std::function<void(const Span&)> on_started = [](const Span&) {};

  /// Each container that exists, and whether it runs.
  std::vector<std::pair<const ports::ContainerConfig*, bool>> all_containers() const;
  bool responds() const { return !is_hung_ && !is_gone_; }

  /// Starts a container without the daemon, as `docker run` does. Returns its ID.
  std::string run_foreign(const ports::ContainerConfig& config);

  /// What a guard does: ends all that was created under this parent, at once and for good.
  void kill_group(const std::string& parent);
  bool is_populated(const std::string& parent) const;

  /// Ends a container as if by itself.
  void end(const std::string& id, std::int64_t exit_code) {
    end(id, exit_code, ports::EndedBy::itself);
  }

  /// Like `docker stop` and `docker start`.
  void stop_as_user(const std::string& id) { end(id, 0, ports::EndedBy::stop_request); }
  core::Result<void> start_as_user(const std::string& id) { return start(id); }

  /// Makes the health check of a running container fail from now on.
  void make_unhealthy(const std::string& id);

  const std::map<std::string, ports::NetworkConfig>& networks() const { return networks_; }
  /// Like `docker network prune`.
  void prune_networks();
  bool has_bridge(const container::Subnet& subnet) const;
  /// Whether the container runs and has passed its health check, if it has one.
  bool is_healthy(const std::string& id) const;

 private:
  friend class SimEngine;

  struct Container {
    ports::ContainerConfig config;
    ports::ContainerSeen seen;
    std::optional<std::size_t> span;  // While it runs.
    std::uint64_t generation = 1;
  };

  void end(const std::string& id, std::int64_t exit_code, ports::EndedBy by);
  bool is_running(const std::string& id) const;
  SimProgram program_of(const Container& container) const;

  core::Result<std::string> create(const ports::ContainerConfig& config);
  void mount_volumes(Container& container);
  core::Result<void> rename(const std::string& id, const std::string& name);
  core::Result<void> remove_view(const std::string& name);
  core::Result<ports::NetworkConfig> ensure_network(const ports::NetworkConfig& config);
  bool is_network_in_use(const std::string& name) const;
  core::Result<std::vector<Endpoint>> connect(const Container& container) const;
  core::Result<void> check_network_owner(const Container& container) const;
  core::Result<void> start(const std::string& id);
  core::Result<void> signal(const std::string& id);
  core::Result<void> remove(const std::string& id);
  std::vector<ports::ContainerSeen> list(const std::string& label, const std::string& value) const;

  /// Does `job` at `when`, if the engine does anything then.
  void submit(core::Time when, std::function<void()> job);
  void tell();
  /// Runs `event` after a while if the container is still in the same stretch of running.
  void later(const std::string& id, core::Time after, std::function<void(Container&)> event);

  SimWorld& world_;
  std::map<std::string, Container> containers_;
  std::map<std::string, ports::NetworkConfig> networks_;
  std::map<std::string, ports::EndedBy> endings_;  // That the engine's present process has seen.
  std::map<std::string, core::Time> networks_removed_at_;  // When their last removal ends.
  std::map<std::string, std::pair<std::int64_t, ports::EndedBy>> blocked_exits_;
  std::set<std::string> dead_groups_;
  std::vector<Span> spans_;
  std::vector<std::function<void()>> held_;  // Asked of an engine that hangs.
  std::vector<SimEngine*>
      links_;  // In the order in which they came: what is told in it is no chance.
  std::uint64_t last_id_ = 0;
  bool is_hung_ = false;
  bool is_gone_ = false;
};

}  // namespace sim
