#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "base/core/shared.h"
#include "containers/model/spec/domain_route.h"
#include "containers/model/spec/engine_options.h"
#include "containers/model/spec/stack_behavior.h"
#include "containers/model/spec/update_policy.h"
#include "containers/model/spec/upload.h"

namespace container {

// What a stack's services ask for, as plain data. A compose file comes to it
// (containers/model/compose), the command log keeps it, the scheduler places it and a node makes
// containers of it. Stored: fields are only ever appended (base/core/encoding/codec.h).

using Words = std::vector<std::string>;
using Texts = std::map<std::string, std::string>;

enum class RestartWhen : std::uint8_t {
  never,
  failed,  // It ended with another status than 0.
  always,  // Compose's always and unless-stopped: who stops an instance here removes it.
};

/// What becomes of an instance whose container ended by itself. The nodes do it; Docker restarts
/// nothing.
struct RestartPolicy {
  RestartWhen when = RestartWhen::never;
  std::uint32_t most_attempts = 0;  // 0: no limit.
  std::uint64_t delay_ms = 0;       // Before each; 0: a back-off that grows.
  std::uint64_t window_ms = 0;      // Up for so long, a container counts as started.
  bool operator==(const RestartPolicy&) const = default;
};

enum class MountKind : std::uint8_t {
  drive,   // `source` is a drive's name and `path` lies in it.
  volume,  // A volume of the node where it was made; the instance stays there (rule Q13). `source`
           // is a key of StackSpec::volumes; empty: an instance volume (instance_volumes.h).
  bind,    // `source` is an absolute path on the node.
  tmpfs,
  file,       // `content` travels with the spec: a read-only file that lay beside the compose file.
  directory,  // `upload` is a read-only directory or private file from the project.
};

/// The kind of a bind's source path, which a deploy determines.
enum class HostPath : std::uint8_t {
  unknown,  // It pins a service that writes to it, unless is_of_the_machine().
  system,   // Every host has its own, so it pins nothing and forms no group.
  data,     // It pins its readers too.
};

struct Mount {
  MountKind kind = MountKind::volume;
  std::string source;
  std::string path;  // Normalised, without a slash at either end; empty: the whole drive.
  std::string target;
  bool read_only = false;
  std::string content;
  std::uint64_t tmpfs_bytes = 0;  // 0: Docker's default.
  bool is_executable = false;     // file: it may be run, as it could beside the compose file.
  bool is_uncopied = false;       // volume, drive: a new one is not seeded from the image.
  bool creates_source = false;    // bind: the instance's first start creates a missing directory.
  core::Shared<Upload> upload = {};  // directory: its content. volume, drive: the first content.
  UploadRef stored = {};  // Replaces `content` of a file, and the encoded `upload` of other kinds.
  /// volume, drive: the fingerprint of a first content that is too large for `upload`. The client
  /// sends it to each new copy of the volume.
  std::string streamed = {};
  /// volume, drive, bind: only this normalized path inside the storage is mounted.
  std::string subpath = {};
  std::string tmpfs_options = {};  // Comma-separated mount options, apart from `tmpfs_bytes`.
  std::string propagation = {};    // bind: slave, rslave, shared or rshared. Empty: private.
  HostPath host_path = HostPath::unknown;
  static constexpr std::size_t kFieldsAtFirst = 8;
  bool operator==(const Mount&) const = default;

  bool has_upload() const { return upload || (kind != MountKind::file && !stored.empty()); }
};

/// A stored spec has only `unspecified`, which then means host mode, and `ingress`.
enum class PortMode : std::uint8_t {
  unspecified,
  host,     // Published by Docker on the nodes that run an instance.
  ingress,  // Published on every node and balanced over the service's backends.
};

struct PublishedPort {
  std::string host_ip;          // Empty: all addresses.
  std::uint16_t host_port = 0;  // 0: any that is free.
  std::uint16_t container_port = 0;
  std::string protocol = "tcp";
  PortMode mode = PortMode::unspecified;
  static constexpr std::size_t kFieldsAtFirst = 4;
  bool operator==(const PublishedPort&) const = default;
};

/// Without a `test`, what is 0 is as the image has it.
struct HealthCheck {
  Words test;  // As Docker takes it: CMD or CMD-SHELL first, or NONE alone; empty: the image's.
  std::uint64_t interval_ms = 30'000;
  std::uint64_t timeout_ms = 30'000;
  std::uint64_t start_period_ms = 0;
  std::uint32_t retries = 3;
  bool operator==(const HealthCheck&) const = default;
};

enum class AwaitUntil : std::uint8_t { started, healthy, completed };

struct Dependency {
  std::string service;
  AwaitUntil until = AwaitUntil::started;
  bool is_required = true;
  bool restarts = false;  // A deploy that replaces the dependency also replaces the dependent.
  static constexpr std::size_t kFieldsAtFirst = 3;
  bool operator==(const Dependency&) const = default;
};

/// `node.labels.zone == a`.
struct Constraint {
  std::string key;  // node.id, node.hostname, node.role or node.labels.NAME.
  bool is_equal = true;
  std::string value;
  bool operator==(const Constraint&) const = default;
};

struct Resources {
  std::uint64_t nano_cpus = 0;
  std::uint64_t memory_bytes = 0;
  std::uint64_t pids = 0;
  bool operator==(const Resources&) const = default;
};

struct NetworkUse {
  std::string network;  // A key of StackSpec::networks.
  Words aliases;
  bool operator==(const NetworkUse&) const = default;
};

/// A config or secret as a service uses it: a read-only file in the memory of the nodes that run
/// it.
struct FileUse {
  std::string source;  // A key of StackSpec::configs, or of its secrets.
  std::string target;
  std::uint32_t uid = 0;
  std::uint32_t gid = 0;
  std::uint32_t mode = 0444;
  bool is_secret = false;
  bool has_source_mode = false;  // The mode and the owner are those of the user's file.
  bool operator==(const FileUse&) const = default;
  static constexpr std::size_t kFieldsAtFirst = 6;
};

struct Logging {
  std::string driver;  // Empty: Docker's default.
  Texts options;
  bool operator==(const Logging&) const = default;
};

/// Each field needs a row in service_fields.h.
struct ServiceSpec {
  std::string name;
  std::string image;
  std::optional<Words> command;
  std::optional<Words> entrypoint;
  Texts environment;  // env_file included.
  std::vector<Mount> mounts;
  std::vector<PublishedPort> ports;
  std::vector<NetworkUse> networks;
  std::string network_mode;  // host, bridge, none or service:NAME; empty: `networks`.
  std::vector<Dependency> depends_on;
  RestartPolicy restart;
  std::string user;
  std::string hostname;
  std::string container_name;
  std::string working_dir;
  Texts labels;          // Of its containers.
  Texts service_labels;  // deploy.labels.
  std::string stop_signal;
  std::optional<std::uint64_t> stop_grace_ms;  // None: the cluster's failover.stop_grace (C15).
  bool has_init = false;
  bool has_tty = false;
  bool has_stdin = false;
  bool is_read_only = false;
  bool is_privileged = false;
  Words cap_add;
  Words cap_drop;
  Words extra_hosts;  // HOST:IP.
  std::optional<HealthCheck> health;
  bool is_global = false;  // One on every node that fits; `replicas` then means nothing.
  std::uint32_t replicas = 1;
  std::vector<Constraint> constraints;
  Words spread_over;  // deploy.placement.preferences: node.labels.NAME, outermost first.
  std::uint32_t most_per_node = 0;  // 0: no limit.
  Resources limits;
  Resources reservations;
  Logging logging;
  bool may_share_writers = false;  // x-clouduler: {shared_writers: true}, rule Q28.
  Texts sysctls;
  std::string pull_policy;  // always, missing, never; empty: missing.
  std::vector<FileUse> files;
  EngineOptions engine;
  std::uint32_t updates_at_once = 1;  // Instances that an update replaces together; 0: all.
  /// `sha256:...`: which image `image` meant when it was deployed (rule Q15). Empty: nobody could
  /// say.
  std::string digest;
  /// In place of `environment`, which is empty then: it, sealed.
  /// containers/model/secret/environment.h.
  std::string sealed_environment;
  bool is_dns_round_robin = false;  // endpoint_mode: dnsrr. The service has no virtual IP.
  UpdatePolicy update = {};
  std::optional<UpdatePace> rollback = std::nullopt;  // None: a rollback has the update's pace.
  /// Between the removal from load balancing and the stop signal. None: kDefaultStopDelayMs.
  std::optional<std::uint64_t> stop_delay_ms = std::nullopt;
  bool replaces_unhealthy = false;
  bool is_job = false;            // replicated-job or global-job: instances run to completion.
  bool runs_once = false;         // `service run`: its container is started at most once.
  bool has_placeholders = false;  // Nodes expand Swarm's placeholders, such as {{.Task.Slot}}.
  /// `sha256:...`: the image was sent to the cluster, and nodes get it from each other.
  std::string image_id = {};
  bool awaits_client = false;  // With `runs_once`: it starts only after a client has attached.
  /// A deploy raises it to replace containers whose image name now refers to another local image.
  std::uint32_t image_revision = 0;
  /// Its constraints keep it from the group of a path that it reads, so it does not join that
  /// group.
  bool reads_remotely = false;
  std::string second_writer_of =
      {};  // With `runs_once`: the stack beside whose writers it may run.
  std::vector<DomainRoute> domains = {};
  static constexpr std::size_t kFieldsAtFirst = 42;
  bool operator==(const ServiceSpec&) const = default;
};

struct NetworkSpec {
  std::string name;  // What Docker calls it; empty: the stack's name and the key.
  bool is_external = false;
  bool is_internal = false;
  Texts labels;
  Texts driver_options;
  bool is_cluster = false;  // It spans the nodes: State::network has it under Docker's name.
  static constexpr std::size_t kFieldsAtFirst = 5;
  bool operator==(const NetworkSpec&) const = default;
};

struct VolumeSpec {
  std::string name;          // What Docker calls it; empty: the stack's name and the key.
  bool is_external = false;  // Made by somebody else: an instance does not start without it.
  /// Docker's volume driver, or `local` with options. Empty: a plain volume on the node's disk.
  std::string driver = {};
  std::string sealed_options = {};  // The encrypted `driver_opts`; see secret/volume_options.h.
  static constexpr std::size_t kFieldsAtFirst = 2;
  bool operator==(const VolumeSpec&) const = default;
};

struct ConfigSpec {
  std::string content;
  std::string external;  // Kept by the cluster under this name, and not here; empty: it is here.
  bool operator==(const ConfigSpec&) const = default;
};

struct SecretSpec {
  std::string sealed;    // Never its text: SecretBox has that, at place_of() stack and key.
  std::string external;  // As a config's.
  bool operator==(const SecretSpec&) const = default;
};

struct StackSpec {
  std::map<std::string, ServiceSpec> services;
  std::map<std::string, NetworkSpec> networks;
  std::map<std::string, VolumeSpec> volumes;  // Those of nodes; drives are in the mounts.
  std::map<std::string, ConfigSpec> configs;
  std::map<std::string, SecretSpec> secrets;
  /// The stack behaves as under docker compose where earlier releases differed. True for a stack
  /// that was created at feature::kComposeParity, or has opted in.
  bool has_compose_defaults = false;
  bool is_swarm = false;  // Set only with `has_compose_defaults`: Swarm's defaults take precedence.
  /// Set by the deploy of a stack with the failover defaults: one that was created at
  /// feature::kFailoverGroups, or has opted in.
  std::optional<StackBehavior> resolved = std::nullopt;
  static constexpr std::size_t kFieldsAtFirst = 5;
  bool operator==(const StackSpec&) const = default;

  bool has_failover_defaults() const { return resolved.has_value(); }
  /// Without `resolved`, the behavior that the two older modes have always had.
  const StackBehavior& behavior() const;
};

}  // namespace container
