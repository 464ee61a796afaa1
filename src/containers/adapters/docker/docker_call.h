#pragma once

#include <boost/asio/any_io_executor.hpp>
#include <string>

#include "base/adapters/http/client.h"
#include "base/core/result.h"
#include "base/core/time.h"
#include "base/ports/task.h"

namespace adapters {

using DockerAnswer = HttpAnswer;

/// One request to the engine, on a connection of its own: one that hangs holds up no other. Goes
/// with this object.
///
/// unavailable: nobody listens at the socket, so nothing happened. unknown: no answer within the
/// limit, or not a whole one. limit: the answer is too long.
class DockerCall {
 public:
  DockerCall(ports::asio::any_io_executor executor, std::string socket_path);

  /// Sends the request and reads the answer's head. `target` is encoded; `body` is JSON or empty.
  /// The limit is for all that follows.
  ports::Task<core::Result<unsigned>> begin(core::HttpMethod method, std::string target,
                                            std::string body, core::Time limit,
                                            core::HttpHeaderText headers = {});

  /// The next piece of the answer's body; empty at its end. Each piece may take `limit`, if one is
  /// given.
  ports::Task<core::Result<std::string>> read_some(core::Time limit = core::Time(0));

  /// The rest of the answer.
  ports::Task<core::Result<DockerAnswer>> finish();

 private:
  HttpClient client_;
  DockerAnswer answer_;
};

}  // namespace adapters
