#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "base/core/result.h"
#include "base/core/time.h"
#include "base/ports/task.h"
#include "containers/model/spec/engine_options.h"
#include "containers/ports/container_logs.h"

namespace ports {

/// What to make a container of: all that a node has decided, in the engine's own terms.
struct ContainerConfig {
  struct Mount {
    enum class Kind : std::uint8_t { bind, volume, tmpfs };
    Kind kind = Kind::bind;
    std::string source;  // A path on this machine, or a volume's name.
    std::string target;
    bool read_only = false;
    std::uint64_t tmpfs_bytes = 0;
    bool is_uncopied = false;  // A new volume does not get what the image has there.
    std::string subpath = {};  // Of a volume. It needs EngineFacts::has_subpaths.
    std::string tmpfs_options = {};
    std::string propagation = {};
    bool operator==(const Mount&) const = default;
  };
  struct Port {
    std::string host_ip;
    std::uint16_t host_port = 0;  // 0: any that is free.
    std::uint16_t container_port = 0;
    std::string protocol = "tcp";
    bool operator==(const Port&) const = default;
  };
  /// What is empty or 0 is as the image has it.
  struct Health {
    std::vector<std::string> test;
    core::Time interval{};
    core::Time timeout{};
    core::Time start_period{};
    std::uint32_t retries = 0;
    bool operator==(const Health&) const = default;
  };

  std::string name;
  std::map<std::string, std::string> labels;
  std::string image;
  std::optional<std::vector<std::string>> command;
  std::optional<std::vector<std::string>> entrypoint;
  std::map<std::string, std::string> environment;
  std::string user;
  std::string hostname;
  std::string working_dir;
  std::string stop_signal;
  /// The time to stop when the engine itself shuts down. None: the engine's default.
  std::optional<core::Time> stop_timeout;
  std::vector<Mount> mounts;
  std::vector<Port> ports;
  std::string network_mode;  // host, bridge, none, container:ID, or empty.
  std::map<std::string, std::vector<std::string>> networks;  // By name, with aliases.
  std::map<std::string, std::string> addresses;  // Fixed IPv4 addresses, by the network's name.
  std::vector<std::string> extra_hosts;
  std::vector<std::string> cap_add;
  std::vector<std::string> cap_drop;
  std::map<std::string, std::string> sysctls;
  std::optional<Health> health;
  bool has_init = false;
  bool has_tty = false;
  bool has_stdin = false;
  bool closes_stdin = false;  // Stdin ends when the first attached client ends its input.
  bool is_read_only = false;
  bool is_privileged = false;
  std::uint64_t nano_cpus = 0;
  std::uint64_t memory_bytes = 0;
  std::uint64_t memory_reservation_bytes = 0;  // Soft limit, applied under memory pressure.
  std::uint64_t pids = 0;
  std::string log_driver;
  std::map<std::string, std::string> log_options;
  /// If neither `log_options` nor the engine's configuration limits a json-file log, it is rotated.
  bool rotates_logs = false;
  std::string cgroup_parent;  // Empty: the engine's own.
  container::EngineOptions options;
  bool operator==(const ContainerConfig&) const = default;
};

/// A container as the engine lists it.
struct ContainerSeen {
  enum class State : std::uint8_t { created, running, paused, restarting, removing, exited, dead };
  enum class Health : std::uint8_t { none, starting, healthy, unhealthy };
  std::string id;
  std::string name;
  std::map<std::string, std::string> labels;
  State state = State::created;
  Health health = Health::none;
  std::int64_t exit_code = 0;  // If it has exited.
  core::Time ran_for{};        // Until now or until it ended; at least, as far as the engine tells.
  std::map<std::string, std::string> volumes = {};  // Volume names by path in the container.
  std::string image_id = {};  // Of the image that it was created from; see ImageFacts::id.
  std::vector<ContainerConfig::Port> ports = {};  // Those that are published at present.
  std::vector<std::string> networks = {};  // By name, sorted. A stopped container keeps them.
  bool operator==(const ContainerSeen&) const = default;
};

/// Who ended a container that has exited, as far as the engine's present process knows.
enum class EndedBy : std::uint8_t {
  itself,
  engine,         // It was told to stop, or went down with an earlier process of the engine.
  unknown,        // That was too long ago.
  stop_request,   // The engine has completed a request to stop it, or is shutting down.
  out_of_memory,  // It ended by itself, after the OOM killer had struck in it.
};

struct NetworkConfig {
  std::string name;
  bool is_internal = false;
  std::map<std::string, std::string> labels;
  std::map<std::string, std::string> driver_options;
  /// The network's IPv4 addresses. If `subnet` is empty, the engine chooses them.
  struct Addressing {
    std::string subnet;
    std::string dynamic_range;  // For containers without a fixed address.
    std::string gateway;
    std::string reserved;  // An address that the engine never assigns.
    bool operator==(const Addressing&) const = default;
  };
  Addressing addressing = {};  // Only the first IPv4 `subnet` is reported back.
  bool operator==(const NetworkConfig&) const = default;
};

struct VolumeConfig {
  std::string name;
  std::map<std::string, std::string> labels;
  /// An absolute path. If it is set, the volume is a view of that directory and stores nothing.
  std::string directory = {};
  std::string driver = {};  // Empty: `local`.
  std::map<std::string, std::string> driver_options = {};
  bool operator==(const VolumeConfig&) const = default;
};

struct ImageFacts {
  std::string id;
  std::string user = {};                  // Its USER; empty: root.
  std::vector<std::string> volumes = {};  // The paths that it declares as VOLUME.
};

/// What the engine says of itself and of its machine.
struct EngineFacts {
  std::string version;
  std::uint64_t cpus = 0;
  std::uint64_t memory_bytes = 0;
  bool has_systemd_cgroups = false;  // Cgroup parents are then names of slices.
  bool keeps_containers = false;     // They go on while it is restarted (live-restore, rule Q37).
  bool has_subpaths = false;         // It can mount a path inside a volume.
  bool operator==(const EngineFacts&) const = default;
};

// How long an engine may take before a call is given up: for one that only looks, for one that
// changes something, from the kill that ends a stop until the container is gone (C08), and without
// a sign of progress while it fetches an image.
constexpr core::Time kLookLimit = std::chrono::seconds(5);
constexpr core::Time kChangeLimit = std::chrono::seconds(30);
constexpr core::Time kKillLimit = std::chrono::seconds(10);
constexpr core::Time kPullSilence = std::chrono::minutes(2);

/// The program that runs containers on this machine: Docker. Every call has a limit of its own
/// after which it answers `unknown`, and a hung one holds up no other.
///
/// unavailable: the engine does not answer at all, nothing happened. Called from one thread; calls
/// overlap. containers/adapters/docker and sim/containers/engine.h implement it, and pass one
/// contract test.
class ContainerEngine : public ContainerLogs {
 public:
  ContainerEngine() = default;
  ContainerEngine(const ContainerEngine&) = delete;
  ContainerEngine& operator=(const ContainerEngine&) = delete;
  ~ContainerEngine() override = default;

  /// Also the way to find out whether it answers (rule Q10).
  virtual Task<core::Result<EngineFacts>> facts() = 0;

  /// All containers that have this label with this value (empty: with any), whatever their state.
  /// An empty label selects all containers.
  virtual Task<core::Result<std::vector<ContainerSeen>>> list(std::string label,
                                                              std::string value) = 0;

  /// Who ended these containers, by id. Asked soon after each end: an engine remembers little.
  virtual Task<core::Result<std::map<std::string, EndedBy>>> endings(
      std::vector<std::string> ids) = 0;

  /// Returns its id. conflict: the name is taken. not_found: there is no such image here. invalid:
  /// the runtime rejects the configuration. Sets the causes `bind_source_missing` and
  /// `ownership_refused`; the latter concerns the copy of an image's files into a volume.
  virtual Task<core::Result<std::string>> create(ContainerConfig config) = 0;

  /// Also fine if it runs. invalid: it cannot be started as it is, with the engine's reason.
  virtual Task<core::Result<void>> start(std::string id) = 0;

  /// Sends `signal` (empty: the container's own), waits for `grace`, then kills. Returns once it
  /// has stopped. Also fine if it had, or is gone. unknown: not confirmed within grace + 10 s
  /// (C08).
  virtual Task<core::Result<void>> stop(std::string id, std::string signal, core::Time grace) = 0;

  /// Kills it if it runs. All its volumes stay. Also fine if it is gone.
  virtual Task<core::Result<void>> remove(std::string id) = 0;

  /// Changes a container's name without interrupting it. conflict: the name is taken.
  virtual Task<core::Result<void>> rename(std::string id, std::string name) = 0;

  /// Contacts no registry. not_found: the image is not on this machine.
  virtual Task<core::Result<ImageFacts>> inspect_image(std::string image) = 0;

  /// Makes sure that the image is here; fetches it if it is not, or if `always`.
  virtual Task<core::Result<void>> pull(std::string image, bool always) = 0;

  /// Which image a registry has under that name now: `sha256:...`. not_found: it has none, or does
  /// not tell everybody. unknown: it does not answer.
  virtual Task<core::Result<std::string>> digest(std::string image) = 0;

  /// Creates the network if there is none of that name. Returns the settings that it has, which
  /// may differ from `config` if it existed.
  virtual Task<core::Result<NetworkConfig>> ensure_network(NetworkConfig config) = 0;
  /// conflict: something runs in it.
  virtual Task<core::Result<void>> remove_network(std::string name) = 0;

  /// All networks of the engine, whichever program created them.
  virtual Task<core::Result<std::vector<NetworkConfig>>> networks() = 0;

  /// Whether there is a volume of that name: an engine makes one that it is asked to mount.
  virtual Task<core::Result<bool>> has_volume(std::string name) = 0;

  /// Creates the volume if there is none of that name. While a volume is empty, creating a
  /// container that mounts it copies the image's owner, mode and files into it.
  virtual Task<core::Result<void>> ensure_volume(VolumeConfig config) = 0;

  /// Removes a volume that has a `directory`; the directory and its files stay. Succeeds if there
  /// is no such volume. invalid: the volume stores data. conflict: a container uses it.
  virtual Task<core::Result<void>> remove_view(std::string name) = 0;

  /// The labels of all volumes that have this label with this value, by volume name.
  virtual Task<core::Result<std::map<std::string, std::map<std::string, std::string>>>> volumes(
      std::string label, std::string value) = 0;

  /// Returns when something may have happened to a container with that label; at the latest when
  /// the engine closes the connection.
  virtual Task<core::Result<void>> wait(std::string label, std::string value) = 0;
};

}  // namespace ports
