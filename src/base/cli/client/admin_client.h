#pragma once

#include <nlohmann/json.hpp>
#include <string>

#include "base/cli/client/stream_client.h"
#include "base/core/result.h"
#include "base/ports/task.h"

namespace app {

/// What is said to the admin listener.
struct AdminQuestion {
  std::string target;
  nlohmann::ordered_json body{};  // Null: a GET; else a POST of it.
  bool removes = false;           // A DELETE.
};

/// --admin-endpoint and --json, and those of with_connection(), around the command's own.
std::vector<FlagSpec> admin_flags(std::vector<FlagSpec> own = {});

/// unavailable: no answer, or another one than 200; the line says what the node said.
ports::Task<core::Result<nlohmann::ordered_json>> ask_admin(StreamClient& client,
                                                            AdminQuestion question);

}  // namespace app
