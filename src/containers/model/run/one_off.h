#pragma once

#include <chrono>
#include <optional>
#include <string>
#include <vector>

#include "base/core/plausible_time.h"
#include "base/core/result.h"
#include "containers/model/secret/secret_box.h"
#include "containers/model/state/command.h"
#include "containers/model/state/state.h"

namespace container {

// `service run`: a one-off run is a temporary stack with one service that runs once.

/// How the client gets the command's output.
enum class OneOffOutput : std::uint8_t {
  unspecified,  // The container logs as the service does.
  log,          // The client reads the container's log, which is therefore never rotated.
  attach,       // The client attaches before the start. Needs feature::kComposeParity.
};

struct OneOffRequest {
  std::string stack;
  std::string service;
  std::string key;  // Makes the names unique. A request that is repeated has the same key.
  std::optional<Words> command = std::nullopt;
  std::optional<Words> entrypoint = std::nullopt;
  Texts environment = {};  // Added to the service's.
  std::optional<std::string> user = std::nullopt;
  std::optional<std::string> working_dir = std::nullopt;
  OneOffOutput output = OneOffOutput::unspecified;
  bool has_stdin = false;  // Both need OneOffOutput::attach.
  bool has_terminal = false;
  bool allows_second_writer = false;  // The run may write beside the stack's running writers.
};

/// The only instance of the temporary stack.
InstanceKey one_off_instance(const OneOffRequest& request);

/// Derives the temporary stack from the deployed service. not_found: there is no such service.
/// conflict: another instance writes to the service's data, or no node has that data.
core::Result<DeployStack> plan_one_off(const State& state, const SecretBox& secrets,
                                       const OneOffRequest& request);

/// How long the exit status and the output of an ended run stay available.
inline constexpr std::chrono::milliseconds kOneOffRetention = std::chrono::minutes(10);

/// When this node first saw each run as finished. The date in a run's report would depend on the
/// clock of the node that ran it.
using FinishedOneOffs = std::map<std::string, core::Time>;

/// The temporary stacks to remove: their run ended kOneOffRetention ago, or has ended and still
/// holds a path for which another instance waits.
std::vector<std::string> expired_one_offs(const State& state, const core::PlausibleTime& now,
                                          FinishedOneOffs& finished);

}  // namespace container
