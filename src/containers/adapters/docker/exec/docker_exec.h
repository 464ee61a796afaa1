#pragma once

#include "base/ports/timers.h"
#include "containers/adapters/docker/docker_api.h"
#include "containers/ports/exec_runner.h"

namespace adapters {

/// Runs commands with Docker's exec API, and attaches to containers (docker_attach.cc).
class DockerExec final : public ports::ExecRunner {
 public:
  DockerExec(DockerApi& api, ports::Timers& timers) : api_(api), timers_(timers) {}

  ports::Task<core::Result<std::unique_ptr<ports::ExecProcess>>> start(
      std::string container, ports::ExecOptions options) override;
  ports::Task<core::Result<std::unique_ptr<ports::ExecProcess>>> attach(
      std::string container, ports::ExecOptions options,
      std::function<void()> on_attached) override;

 private:
  DockerApi& api_;
  ports::Timers& timers_;
};

}  // namespace adapters
