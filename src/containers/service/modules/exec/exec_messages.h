#pragma once

#include <chrono>
#include <cstdint>
#include <string>

#include "base/core/time.h"
#include "containers/model/exec/exec_frame.h"
#include "containers/model/state/instance_key.h"
#include "containers/service/node_call.h"

namespace drivers {

// Messages between the node that has the client's connection and the node that has the container.
// No request is retried after an error, because its data may have been delivered.

/// The reply is the session's ID.
struct ExecOpen {
  container::Run run;
  container::ExecOptions options;
  using Reply = std::uint64_t;
  static constexpr NodeCall<Alternative> kCall{NodeRequest::exec, 0};
};

struct ExecFrames {
  std::string bytes;  // Whole frames for the client.
  bool is_last = false;
};

/// A long poll.
struct ExecRead {
  std::uint64_t session = 0;
  using Reply = ExecFrames;
  static constexpr NodeCall<Alternative> kCall{NodeRequest::exec, 1};
};

/// A long poll. The reply is false if the command has not read its earlier input yet; then the
/// frame must be sent again.
struct ExecSend {
  std::uint64_t session = 0;
  container::ExecFrame frame;
  using Reply = bool;
  static constexpr NodeCall<Alternative> kCall{NodeRequest::exec, 2};
};

struct ExecClose {
  std::uint64_t session = 0;
  using Reply = void;
  static constexpr NodeCall<Alternative> kCall{NodeRequest::exec, 3};
};

/// Like ExecOpen, for the container of a one-off run that awaits a client.
struct ExecAttach {
  container::Run run;
  container::ExecOptions options;
  using Reply = std::uint64_t;
  static constexpr NodeCall<Alternative> kCall{NodeRequest::exec, 4};
};

/// A long poll returns after this time at the latest.
constexpr core::Time kExecPollTime = std::chrono::seconds(5);
/// A session ends after this time without a frame from the client or a request from its node.
constexpr core::Time kExecIdleTimeout = std::chrono::seconds(30);

/// The last frame of a session.
std::string exec_result_frame(const core::Result<std::int64_t>& exit_code);

}  // namespace drivers
