#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "containers/model/api/common.h"

// The state of stacks and their instances.

namespace api {

/// See containers/model/health/verdict.h.
struct Verdict {
  OneOf<"progressing", "up", "degraded", "stopped", "failed", "unknown"> state;
  Nullable<std::string> why{};
  /// Of a failed instance.
  std::optional<OneOf<"exited", "unhealthy", "crash_loop", "cannot_start", "unplaced">> cause{};
};

struct Instance {
  std::string id;
  std::string stack;
  std::string service;
  std::uint64_t slot;
  Nullable<std::string> node;
  std::uint64_t epoch;
  OneOf<"running", "completed", "stopped"> desired;
  std::string state;
  Strings ports;  // `8080:80/tcp`. Without the first number, Docker chooses one.
  bool outdated;
  Nullable<std::string> container;
  Nullable<std::string> why;
  std::uint64_t restarts;
  Nullable<std::int64_t> exit_code;
  Nullable<std::string> seen_at;
  std::optional<bool> stable;  // An older node omits it, and then every running container is.
  Added<std::uint64_t> start_failures;
  Added<bool> unschedulable;
  Added<std::map<std::string, std::string>> addresses;
  Added<Nullable<std::string>> image;
  Added<Nullable<std::string>> placed_at;
  Added<bool> exited_server;
  Added<std::uint64_t> total_restarts;
  Added<Nullable<std::int64_t>> last_exit_code;
  Added<bool> oom_killed;
  Added<bool> stopped_by_user;
  std::optional<Strings> moves_with{};
  std::optional<Verdict> verdict{};
};

struct LeavingRun {
  std::string id;
  std::string node;
  std::uint64_t epoch;
  bool writes;
  Added<bool> serving;
  Nullable<std::string> safe_in;
  Nullable<std::string> why;
};

struct InstanceVolume {
  std::string name;
  std::string node;
  std::string instance;
  std::string path;
  OneOf<"in-use", "left-behind"> state;
};

struct InstanceList {
  std::vector<Instance> instances;
  std::vector<LeavingRun> leaving;
  Added<std::vector<InstanceVolume>> volumes;
};

struct StackServicePort {
  std::string address;
  std::uint64_t published;
  std::uint64_t container;
  std::string protocol;
  Added<PortMode> mode;
};

struct StackService {
  std::string name;
  std::string image;
  Nullable<std::string> digest;
  std::variant<std::uint64_t, OneOf<"global">> replicas;
  std::vector<StackServicePort> ports;
  Added<OneOf<"replicated", "global", "replicated-job", "global-job">> mode;
  Added<bool> stopped;
  std::optional<Verdict> verdict{};
};

struct Update {
  std::string service;
  std::string phase;
  Nullable<std::string> why;
  std::uint64_t since;
  Nullable<std::string> changed_at;
  bool handles_failures;
};

struct Bind {
  std::string volume;
  std::string source;
  std::string node;
  std::string location;
  Nullable<std::uint64_t> job;
  Nullable<std::string> error;
  bool placed;
  OneOf<"current", "updating", "awaiting-data", "modified", "outdated"> state;
};

struct StackDetails {
  std::vector<StackService> services;
  Inline<InstanceList> runs;
  Added<std::vector<Update>> updates;
  Added<std::vector<Bind>> binds;
  std::optional<std::uint64_t> applied_index;
  Added<std::uint64_t> requested_version;
  Added<Strings> warnings;
  std::string compose;
  Strings variables;  // Only the names, because the values may be secrets.
  Added<Nullable<Strings>> files;
};

struct StackSummary {
  std::string name;
  std::uint64_t version;
  Nullable<std::string> deployed_at;
  std::uint64_t service_count;
  std::uint64_t instance_count;
  std::uint64_t up;
  Added<bool> cluster_network;
  Added<bool> one_off;
  Added<bool> stopped;
  Added<bool> compose_defaults;
  Added<bool> failover_defaults;
  std::optional<Verdict> verdict{};
};

/// The schema that lists and single stacks share.
struct Stack {
  Inline<StackSummary> summary;
  std::optional<Inline<StackDetails>> details{};
};

/// The response of GET /v1/stacks/NAME, as a client reads it.
struct WholeStack {
  Inline<StackSummary> summary;
  Inline<StackDetails> details;
};

struct StackList {
  std::vector<Stack> stacks;
};

struct ClosedPort {
  std::string node;
  std::string reason;
};

struct StackPort {
  std::string port;
  std::string service;
  PortMode mode;
  Strings open_on{};
  std::vector<ClosedPort> closed_on{};
};

/// A host port that Docker has chosen.
struct AssignedPort {
  std::string instance;
  std::string node;
  std::string target;
  std::uint16_t published;
  bool operator==(const AssignedPort&) const = default;
};

struct DisconnectedInstance {
  std::string instance;
  std::string network;
};

/// A reason why a service is not reachable although its containers run.
struct PortFinding {
  std::string service;
  bool is_failure;  // Otherwise the port is open on some nodes.
  std::string text;
};

struct StackPorts {
  std::vector<StackPort> ports;
  std::vector<AssignedPort> assigned;
  std::vector<DisconnectedInstance> disconnected;
  std::optional<std::vector<PortFinding>> findings{};
};

struct InstanceMove {
  std::string to;
  Defaulted<bool> leave_volumes{};
};

struct InstanceMoved {
  std::string id;
  std::string to;
};

}  // namespace api
