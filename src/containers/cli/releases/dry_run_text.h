#pragma once

#include <string>

#include "containers/model/api/deploys.h"

namespace app {

/// Formats the response to a deploy with `dry_run`: a line for each service and a closing line. The
/// caller prints the response's `warnings`.
std::string dry_run_text(const api::DeployResult& response);

}  // namespace app
