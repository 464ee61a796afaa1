#pragma once

#include <chrono>
#include <string>

#include "containers/adapters/docker/docker_api.h"
#include "containers/ports/exec_runner.h"

namespace adapters {

constexpr core::Time kExecStepTimeout = std::chrono::seconds(10);
constexpr core::Time kExecPollInterval = std::chrono::milliseconds(20);
/// Docker cannot turn off detaching, and its default sequence would hold back every Ctrl-P.
constexpr const char* kUnusedDetachKeys = "ctrl-^,ctrl-],ctrl-^,ctrl-_,ctrl-^,ctrl-],ctrl-_";

/// An upgraded connection to Docker that carries the standard streams of a process.
class DockerStreams {
 public:
  DockerStreams(DockerApi& api, bool has_terminal);

  /// Sends the POST request that upgrades the connection. `target` has no version.
  ports::Task<core::Result<void>> open(std::string target, std::string body);

  /// As in ports::ExecProcess.
  ports::Task<core::Result<ports::ExecOutput>> read();
  ports::Task<core::Result<void>> write(std::string bytes);

  void close() { client_.close(); }

 private:
  ports::ExecOutput take_output();

  DockerApi& api_;
  const bool has_terminal_;
  HttpClient client_;
  std::string received_;
  std::size_t frame_left_ = 0;
  bool frame_is_stderr_ = false;
};

}  // namespace adapters
