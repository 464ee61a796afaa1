#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "base/cli/client/admin_call.h"
#include "containers/cli/exec/exec_streams.h"
#include "containers/cli/logs/log_reader.h"
#include "containers/cli/run/run_output.h"
#include "containers/model/api/operations.h"
#include "containers/model/api/stacks.h"

namespace app {

/// The exit status of `service run` if the command did not run, its result is unknown, or it
/// succeeded and some of its output was lost.
constexpr int kRunFailed = 125;

/// Follows a one-off run: prints its output, waits for its end and removes its temporary stack.
class AttachedRun {
 public:
  /// `started` is the response that created the run. `options` are those of stdin and the terminal.
  AttachedRun(const ports::asio::any_io_executor& executor, AdminOptions wish,
              const api::OneOffStarted& started, const container::ExecOptions& options);

  /// Ends the process with the exit status. It returns only if a proxy does not pass on the
  /// upgrade of the connection. The run has then been removed, and its command has not started.
  ports::Task<core::Error> follow();

  /// Makes follow() stop the run and exit with 128 + `signal`.
  void interrupt(int signal);

 private:
  enum class Until : std::uint8_t { created, started, ended };

  /// Returns the instance, or null after an interruption. conflict: the run cannot start.
  ports::Task<core::Result<api::Instance>> await_state(Until until);
  ports::Task<core::Result<api::Instance>> await_result();
  ports::Task<int> conclude(core::Result<api::Instance> result);
  ports::Task<void> remove_stack();

  /// Succeeds without a session if the run has started or ended otherwise.
  ports::Task<core::Result<void>> copy_session();
  ports::Task<void> receive_session();
  ports::Task<core::Result<void>> print_frame(container::ExecFrame frame);
  ports::Task<void> write(int descriptor, std::string bytes);

  /// For a cluster or a proxy that does not support attaching.
  ports::Task<core::Result<void>> copy_log();
  bool print_entries(const std::vector<api::LogRecord>& entries);

  ports::asio::any_io_executor executor_;
  const AdminOptions wish_;
  const std::string id_;
  const std::string stack_;
  const bool attaches_;
  const container::TerminalSize size_;
  AdminClient client_;
  ExecStreams streams_;
  RunJsonLines json_lines_;
  ports::Signal changed_;
  bool is_receiving_ = false;
  std::optional<core::Error> refused_upgrade_;
  LogReader reader_;
  std::uint64_t received_ = 0;  // Records of the current log response.
  std::uint64_t printed_ = 0;   // A new response starts at the first record again.
  std::string loss_;            // Why output may be missing or altered; empty: it is not.
  bool keeps_log_ = false;      // The container's log may have the missing output.
  std::string last_why_;
  int signal_ = 0;
};

}  // namespace app
