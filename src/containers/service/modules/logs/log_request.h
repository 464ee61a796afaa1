#pragma once

#include <cstdint>
#include <string>

#include "base/core/result.h"
#include "containers/service/modules/logs/log_messages.h"

namespace drivers {

enum class LogScope { stack, service, instance };

/// A GET request to a log route.
struct LogRequest {
  /// Each kind except `records` selects one container of an instance, whose log is sent as text.
  enum class Kind {
    records,   // All selected containers, as NDJSON.
    current,   // The newest container on the instance's node.
    exited,    // The last container of the present run that has exited.
    previous,  // The last container that has ended on any node.
  };

  Kind kind = Kind::records;
  LogQuery query = {};
  bool ends_when_done = false;
};

/// `name` is that of the stack, service or instance. not_found: the name is malformed.
core::Result<LogRequest> parse_log_request(LogScope scope, const std::string& name,
                                           const std::string& query, core::WallMs now);

}  // namespace drivers
