#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "containers/model/logs/log_cursor.h"
#include "containers/model/state/instance_key.h"
#include "containers/service/node_call.h"

namespace drivers {

/// A stack, one of its services, or one instance.
struct LogSelector {
  std::string stack = {};
  std::string service = {};  // Empty: all services.
  std::uint64_t slot = 0;    // 0: all instances.

  bool matches(const container::InstanceKey& key) const {
    return key.stack == stack && (service.empty() || key.service == service) &&
           (slot == 0 || key.slot == slot);
  }
};

struct LogQuery {
  LogSelector selector = {};
  std::optional<std::uint32_t> tail = std::nullopt;  // Per container; none: all lines.
  std::int64_t since_ns = 0;
  bool follows = false;
};

using LogCursors = std::map<std::string, container::LogCursor>;  // By container ID.

struct LogBatch {
  std::vector<container::LogRecord> records = {};
  LogCursors cursors = {};    // After `records`.
  bool is_caught_up = false;  // The node has no further records at present.
  bool is_finished = false;   // The session is over.
};

/// Requests the next batch of a session. A node that does not know the session opens it, and
/// continues after `cursors`. After an error the caller must use a new session, because the old one
/// may have moved past a batch that was lost.
struct PullLogs {
  std::uint64_t session = 0;
  LogQuery query = {};
  LogCursors cursors = {};
  bool is_ending = false;  // No further containers will start: finish after the present ones.
  using Reply = LogBatch;
  static constexpr NodeCall<Alternative> kCall{NodeRequest::logs, 0};
};

struct CloseLogs {
  std::uint64_t session = 0;
  using Reply = void;
  static constexpr NodeCall<Alternative> kCall{NodeRequest::logs, 1};
};

struct PreviousLog {
  std::uint64_t epoch = 0;  // Of the container's run.
  std::string text = {};
};

/// Requests the log of the instance's last container that ended on the node.
struct PreviousLogRequest {
  container::InstanceKey instance = {};
  std::uint32_t lines = 0;
  using Reply = PreviousLog;
  static constexpr NodeCall<Alternative> kCall{NodeRequest::logs, 2};
};

struct LogTextRequest {
  container::InstanceKey instance = {};
  std::uint32_t lines = 0;
  bool exited = false;  // Earlier releases refuse a request in which this is set.

  static constexpr std::size_t kFieldsAtFirst = 2;
  using Reply = std::string;
  static constexpr bool kHasRawReply = true;
  static constexpr NodeCall<> kCall{NodeRequest::log_text};
};

}  // namespace drivers
