#pragma once

#include <cstdint>
#include <map>

#include "containers/model/api/deploys.h"

// The operations on deployed stacks and their services.

namespace api {

struct StackRemoved {
  std::string removed;
  Added<std::uint64_t> stopping{};
  Added<Strings> warnings{};
};

struct StackStateChange {
  Strings warnings;
  std::string name;
  std::uint64_t since;
};

struct ServiceStateChange {
  Strings warnings;
  std::string id;
  std::uint64_t since;
};

struct StackStarted {
  Inline<VolumeOutcomes> outcomes;
  Inline<StackStateChange> change;
};

struct ServiceStarted {
  Inline<VolumeOutcomes> outcomes;
  Inline<ServiceStateChange> change;
};

struct ServiceRestarted {
  std::string id;
  std::uint64_t version;
  std::uint64_t since;
  Strings warnings;
};

struct Scale {
  InRange<0, 10'000, std::uint32_t> replicas;
  Defaulted<bool> dry_run{};
};

struct ServiceScaled {
  std::string id;
  std::uint64_t version;
  std::uint32_t replicas;
  Strings warnings;
};

struct OneOffRun {
  std::optional<Strings> command{};
  std::optional<Strings> entrypoint{};
  Defaulted<std::map<std::string, std::string>> environment{};
  std::optional<std::string> user{};
  std::optional<std::string> workdir{};
  Defaulted<std::string> key{};
  std::optional<OneOf<"attach", "log">> output{};
  Defaulted<bool> stdin_{};
  Defaulted<bool> tty{};
  Defaulted<bool> allow_second_writer{};
};

struct OneOffStarted {
  std::string id;
  std::string stack;
  Added<bool> awaits_client;
};

struct Move {
  static constexpr bool kIgnoresUnknownFields = true;
  std::string instance;
  std::uint64_t epoch;
  std::string from;
  std::string to;
  Strings with;
  Strings interrupts;
};

struct RebalancedNode {
  std::string name;
  std::uint64_t before;
  std::uint64_t after;
};

struct PinnedInstance {
  std::string instance;
  std::string why;
};

struct RebalancePlan {
  std::vector<Move> moves{};
  bool truncated;
  std::vector<RebalancedNode> nodes;
  std::vector<PinnedInstance> pinned{};
};

struct Rebalance {
  std::vector<Move> moves;
};

struct RebalanceStarted {
  Move started;
  std::uint64_t applied_index;
};

}  // namespace api
