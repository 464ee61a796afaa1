#pragma once

#include <string>
#include <utility>

#include "containers/adapters/docker/docker_call.h"

namespace adapters {

/// Requests to the Engine API at a socket, in the newest version that both sides support. For a
/// streamed response, make a DockerCall whose target starts with version().
class DockerApi {
 public:
  DockerApi(ports::asio::any_io_executor executor, std::string socket_path)
      : executor_(std::move(executor)), path_(std::move(socket_path)) {}

  /// Sends a request and reads the whole response, whatever its status. `target` has no version.
  ports::Task<core::Result<DockerAnswer>> ask(core::HttpMethod method, std::string target,
                                              std::string body, core::Time limit);
  /// Like ask(), in the version that `prefix` names.
  ports::Task<core::Result<DockerAnswer>> ask_in(std::string prefix, core::HttpMethod method,
                                                 std::string target, std::string body,
                                                 core::Time limit);
  /// Like ask(), but fails unless the status is a success or `also_fine`.
  ports::Task<core::Result<void>> tell(core::HttpMethod method, std::string target,
                                       std::string body, unsigned also_fine, core::Time limit);
  /// Sends a GET request and returns the body of a 200 response.
  ports::Task<core::Result<std::string>> get(std::string target);
  /// Sends a GET request and returns false for a 404 response.
  ports::Task<core::Result<bool>> exists(std::string target);
  /// The prefix of targets, such as `/v1.41`.
  ports::Task<core::Result<std::string>> version();
  /// The `Server` header at the last successful version(), such as `Docker/25.0.0 (linux)`.
  const std::string& server() const { return server_; }

  const ports::asio::any_io_executor& executor() const { return executor_; }
  const std::string& socket_path() const { return path_; }

 private:
  ports::asio::any_io_executor executor_;
  const std::string path_;
  std::string version_;  // Empty: not requested yet, or Docker has been unavailable since.
  std::string server_;
};

}  // namespace adapters
