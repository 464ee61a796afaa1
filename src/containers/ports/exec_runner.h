#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>

#include "base/core/result.h"
#include "base/ports/task.h"
#include "containers/model/exec/exec_options.h"

namespace ports {

using container::ExecOptions;
using container::TerminalSize;

struct ExecOutput {
  bool is_stderr = false;
  std::string bytes = {};  // Empty: the output has ended.
};

/// A command that runs in a container. One read() and one write() may be in progress together.
class ExecProcess {
 public:
  ExecProcess() = default;
  ExecProcess(const ExecProcess&) = delete;
  ExecProcess& operator=(const ExecProcess&) = delete;
  virtual ~ExecProcess() = default;

  virtual Task<core::Result<ExecOutput>> read() = 0;

  /// Writes to stdin, and waits while the command does not read. Empty `bytes` close stdin.
  virtual Task<core::Result<void>> write(std::string bytes) = 0;

  virtual Task<core::Result<void>> resize(TerminalSize size) = 0;

  /// False if the command has ended, even if some of its output is unread, or if that is unknown.
  virtual bool is_running() const = 0;

  /// Call it after the output has ended. An error means that the status is unknown.
  virtual Task<core::Result<std::int64_t>> exit_code() = 0;

  /// Ends a read() or write() in progress. A command from start() gets SIGHUP. A container from
  /// attach() continues, unless its stdin is still open: then it is killed, so that it neither
  /// waits for ever nor takes a part of its input for the whole.
  virtual void hang_up() = 0;
};

/// Starts commands in running containers, inside their cgroups and without extra privileges.
class ExecRunner {
 public:
  ExecRunner() = default;
  ExecRunner(const ExecRunner&) = delete;
  ExecRunner& operator=(const ExecRunner&) = delete;
  virtual ~ExecRunner() = default;

  /// unknown: the command may have started. After any other error it has not.
  virtual Task<core::Result<std::unique_ptr<ExecProcess>>> start(std::string container,
                                                                 ExecOptions options) = 0;

  /// Connects to the streams of a container that has never started, calls `on_attached`, and
  /// returns once the container has started. Of `options`, only those of stdin and the terminal
  /// apply, and they must match the container's. conflict: the container had started, or has not
  /// started.
  virtual Task<core::Result<std::unique_ptr<ExecProcess>>> attach(
      std::string container, ExecOptions options, std::function<void()> on_attached) = 0;
};

}  // namespace ports
