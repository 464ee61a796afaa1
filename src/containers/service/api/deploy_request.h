#pragma once

#include <set>
#include <string>
#include <vector>

#include "base/core/result.h"
#include "containers/model/api/deploys.h"
#include "containers/model/compose/syntax/place.h"
#include "containers/model/secret/secret_box.h"
#include "containers/model/state/command.h"
#include "containers/model/state/state.h"
#include "containers/service/api/json/view_json.h"

namespace drivers {

struct DeployRequest {
  container::DeployStack command;     // Its time is missing.
  std::vector<std::string> warnings;  // What the compose file asks for and does not get.
  std::string volume_folder = {};     // See VolumeRequest::folder.
  std::set<container::Storage> default_paths = {};  // See VolumeRequest.
  api::VolumeOutcomes outcomes = {};
  bool is_stopped = false;  // The stack will be stopped after the deploy.
};

/// Reads the body of a deployment and the compose file in it, and seals its secrets: their texts go
/// no further. `name`: as in the path; empty: as in the body. invalid: one line for each thing that
/// is wrong, with its place in the compose file.
/// Appends an object to `diagnostics` for each of the parser's errors, or else for each of the
/// parser's warnings that the result has.
core::Result<DeployRequest> read_deploy_request(const container::State& state,
                                                const std::string& name, const api::Deploy& asked,
                                                const container::SecretBox& secrets,
                                                ApiJson* diagnostics = nullptr);

/// What read_deploy_request() takes for one file.
api::DeployFile deploy_file(const container::compose::NearbyFile& file);

}  // namespace drivers
