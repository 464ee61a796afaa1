#pragma once

#include <string>

#include "main/doctor/findings.h"
#include "streams/cli/server/serve_options.h"

namespace app::doctor {

/// The file limit, ports, directories, PostgreSQL servers and buckets of a node with these options.
/// The bucket probe creates and deletes a few objects under `probe/`.
Findings check_stream_node(const ServeOptions& options);

/// Docker, cgroups, ports, the cluster network, the data directory and the drives. If `config_file`
/// does not exist, the defaults are checked. `is_wanted`: the user has asked for these checks.
Findings check_container_node(const std::string& config_file, bool is_wanted);

}  // namespace app::doctor
