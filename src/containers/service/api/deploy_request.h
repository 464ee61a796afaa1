#pragma once

#include <set>
#include <string>
#include <vector>

#include "base/core/result.h"
#include "containers/model/compose/syntax/place.h"
#include "containers/model/secret/secret_box.h"
#include "containers/model/state/command.h"
#include "containers/model/state/state.h"
#include "containers/service/api/json/view_json.h"

namespace drivers {

// A stack on its way to the cluster: the compose file as it is, the values of the variables that it
// asks for, and the files beside it that it needs.
//
//     {"name": "shop", "compose": "services: ...", "variables": {"TAG": "1"},
//      "files": {"site.conf": {"base64": "...", "executable": false}}}
//
// `clouduler restore` adds two optional fields, which replace the cluster's settings for this one
// deploy: `cluster_network` (a boolean), and `ingress_ports` (such as ["80/tcp"]; all other ports
// are in host mode). The headers in deploy/ describe the other optional fields.

struct DeployRequest {
  container::DeployStack command;     // Its time is missing.
  std::vector<std::string> warnings;  // What the compose file asks for and does not get.
  std::string volume_folder = {};     // See VolumeRequest::folder.
  std::set<container::Storage> default_paths = {};  // See VolumeRequest.
  ApiJson volumes = ApiJson::object();              // The response's fields about volumes.
};

/// Reads the body of a deployment and the compose file in it, and seals its secrets: their texts go
/// no further. `name`: as in the path; empty: as in the body. invalid: one line for each thing that
/// is wrong, with its place in the compose file.
/// Appends an object to `diagnostics` for each of the parser's errors, or else for each of the
/// parser's warnings that the result has.
core::Result<DeployRequest> read_deploy_request(const container::State& state,
                                                const std::string& name, const ApiJson& asked,
                                                const container::SecretBox& secrets,
                                                ApiJson* diagnostics = nullptr);

/// What read_deploy_request() takes for one file.
ApiJson file_json(const container::compose::NearbyFile& file);

}  // namespace drivers
