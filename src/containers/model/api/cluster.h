#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "containers/model/api/stacks.h"

// The cluster, its nodes, its events and its join tokens.

namespace api {

/// Only the responding node knows these durations, and only for itself.
struct QuorumClocks {
  Nullable<std::string> quorum_age;
  Nullable<std::string> guard_stops_in;
};

struct Readiness {
  bool ready;
  bool quorum;
  bool fenced;
  Nullable<std::string> leader;
  Nullable<Role> role;
  std::string node;
  Inline<QuorumClocks> clocks;
  std::optional<std::string> reason{};
};

struct KeyRotation {
  InRange<1, 3> step;
  Strings waits_for{};
};

struct Cluster {
  std::string name;
  std::string id;
  std::uint64_t generation;
  std::uint32_t format_level;
  std::uint32_t newest_format;
  Nullable<KeyRotation> key_rotation{};
};

struct Event {
  std::uint64_t index;
  Nullable<std::string> at;
  std::string what;
  std::string text;
  Added<std::map<std::string, std::string>> fields;
};

struct EventList {
  std::vector<Event> events;
};

struct Failover {
  std::string node;
  Nullable<std::string> unreachable_at;
  std::string silent_before;
  std::uint64_t instances;
  std::uint64_t placed;
  Nullable<std::string> last_placed_at;
  Nullable<std::string> back_at;
};

struct FailoverList {
  std::vector<Failover> failovers;
};

struct Availability : OneOf<"active", "paused", "drained"> {
  using OneOf::OneOf;
};

struct NodeDrive {
  bool replicated;
};

struct NodeNetwork {
  std::string state;  // up, down, fenced, suspect, unsupported or unknown.
  Nullable<std::string> problem{};
};

struct NodeDetails {
  std::uint64_t epoch;
  std::string hostname;
  std::string build;
  Nullable<std::string> api;
  double cpus;
  std::uint64_t memory_bytes;
  bool docker;
  bool guard;
  bool keeps_newest_settings;
};

struct Node {
  std::string name;
  std::uint64_t id;
  Role role;
  bool reachable;
  Availability availability;
  bool fenced;
  bool leader;
  Nullable<std::string> last_probe;
  Nullable<std::string> problem;
  std::string address;
  std::map<std::string, std::string> labels;
  std::map<std::string, NodeDrive> drives{};
  Added<bool> disk_full;
  std::uint64_t instance_count;
  Added<NodeNetwork> network;
  std::optional<Inline<NodeDetails>> details{};  // Lists omit it, and also `instances`.
  std::optional<bool> quorum{};                  // Only the responding node has it.
  std::optional<Inline<QuorumClocks>> clocks{};
  std::optional<std::vector<Instance>> instances{};
};

struct NodeList {
  std::vector<Node> nodes;
  Strings warnings;
};

struct RehearsedMove {
  std::string id;
  Nullable<std::string> to{};
  Nullable<std::string> in{};
  Nullable<std::string> why{};
};

struct Rehearsal {
  std::string node;
  bool quorum;
  std::string noticed_in;
  std::vector<RehearsedMove> instances{};
};

struct NodeChange {
  std::optional<Availability> availability{};
  std::optional<Role> role{};
};

/// The forecast for the instances of a node that is drained or removed.
struct DrainForecast {
  Added<Strings> moving{};
  Added<Strings> stranded{};
};

struct ChangedNode {
  std::string name;
  Strings warnings;
  std::optional<Inline<DrainForecast>> drain{};
};

struct RemovedNode {
  std::string removed;
  Strings warnings;
  Inline<DrainForecast> drain{};
};

struct DownConfirmation {
  static constexpr bool kIgnoresUnknownFields = true;
  Defaulted<std::string> confirm{};  // The handler refuses a request without it, with a remedy.
};

struct ConfirmedNode {
  std::string name;
};

struct JoinToken {
  std::string id;
  Role role;
  std::string expires_at;
  bool expired;
};

struct JoinTokenList {
  std::vector<JoinToken> tokens;
};

struct JoinTokenRequest {
  std::optional<Role> role{};
  std::optional<std::string> ttl{};
};

struct NewJoinToken {
  std::string token;
  std::string id;
  Role role;
  std::string expires_at;
};

struct RevokedJoinToken {
  std::string revoked;
};

}  // namespace api
