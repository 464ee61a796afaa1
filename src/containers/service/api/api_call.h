#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <type_traits>
#include <utility>
#include <vector>

#include "base/drivers/metrics_text.h"
#include "base/drivers/router/typed_handler.h"
#include "base/ports/concurrency.h"
#include "base/ports/http.h"
#include "base/ports/timers.h"
#include "containers/model/secret/secret_box.h"
#include "containers/service/api/json/view_json.h"
#include "containers/service/modules/module_set.h"
#include "containers/service/service.h"

namespace drivers {

/// A join token: the text for the operator, and the hash for the command log.
struct NewToken {
  std::string text;
  std::string hash;
};

/// The parts of a daemon that the API uses besides the node. They outlive the API.
struct ContainerApiOptions {
  std::function<core::Result<NewToken>()> new_token;
  /// Encrypts this node's copy of the cluster's keys with the public half of a recovery key.
  std::function<core::Result<container::RecoveryKey>(const std::string& public_key)> seal_keys;
  std::function<ports::Task<core::Result<void>>()> rotate_keys;  // Only starts the rotation.
  container::SecretBox secrets{std::string_view()};
  std::function<std::vector<Sample>()> process_samples;
  ModuleSet modules;
  /// For long computations, such as parsing a compose file. Empty: the logic thread.
  ports::asio::any_io_executor worker;
};

/// Work for the logic thread. Its JSON becomes a 200 response, and an error's code selects the
/// status.
using ApiTask = ports::Task<core::Result<ApiJson>>;

/// One authorized request, as its handler sees it. It outlives the handler's task.
struct ApiCall {
  ContainerService& service;      // Only for the logic thread.
  ports::HttpExchange& exchange;  // Only for the connection's thread.
  ports::Timers& timers;
  const ports::asio::any_io_executor& logic;
  const ContainerApiOptions& options;
  std::uint64_t max_body_bytes;
  std::string name;   // The decoded value of the pattern's parameter.
  std::string query;  // Still percent-encoded.
  /// The compose parser's messages. They are added to the response, even to an error.
  ApiJson diagnostics = ApiJson::array();

  /// Parses the request's body. Only for the connection's thread.
  template <class Request>
  core::Result<Request> read() const {
    TRY(ApiJson json, read_object());
    return read_body<Request>(std::move(json));
  }
  core::Result<ApiJson> read_object() const;

  /// Runs `work` on the worker thread, so that a large request does not delay the logic thread.
  /// The caller waits, so `work` can capture by reference.
  template <class Work>
  auto compute(Work work) const {
    return ports::run_on(options.worker, task_of(std::move(work)));
  }

  /// Returns the node's view and status. Await it on any thread.
  ports::Task<ApiMoment> moment() const;

  /// Proposes the command on the logic thread, and returns the value of its outcome. A rejection
  /// becomes an error about `subject`, such as "stack shop".
  ports::Task<core::Result<std::uint64_t>> propose(container::Command command,
                                                   std::string subject) const;

 private:
  template <class Work>
  static ports::Task<std::invoke_result_t<Work>> task_of(Work work) {
    co_return work();
  }
};

}  // namespace drivers
