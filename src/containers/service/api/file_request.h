#pragma once

#include <string>

#include "containers/model/secret/secret_box.h"
#include "containers/model/state/command.h"
#include "containers/service/api/json/view_json.h"

namespace drivers {

/// `{"base64": TEXT}` as the command that keeps it, a secret sealed. Which version it replaces and
/// its time are missing.
core::Result<container::PutFile> read_file_request(container::FileKey file, const ApiJson& asked,
                                                   const container::SecretBox& secrets);

}  // namespace drivers
