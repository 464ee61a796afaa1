#pragma once

#include <optional>
#include <string>
#include <vector>

#include "containers/model/api/deploys.h"
#include "containers/service/api/deploy/stored_inputs.h"

namespace drivers {

struct RequestInputs {
  PlainInputs plain;
  container::compose::StackSettings settings;  // Also encoded in `plain.variables`.
  std::optional<PlainInputs> kept;  // The deployed stack's, if the request has `keep_inputs`.
  bool is_new = false;  // The stack is new, and the cluster's settings locate its volumes.
  std::vector<std::string> warnings;
};

/// Reads `variables`, `files`, `keep_inputs` and `merged_by_default` of a deploy request, and sets
/// the location of the stack's named volumes.
core::Result<RequestInputs> read_request_inputs(const container::State& state,
                                                const std::string& stack, const api::Deploy& asked,
                                                const container::SecretBox& secrets);

/// Refuses uploads that nodes of an earlier format level could not deploy again or restore.
core::Result<void> check_upload_size(const container::State& state,
                                     const container::StackSpec& spec);

}  // namespace drivers
