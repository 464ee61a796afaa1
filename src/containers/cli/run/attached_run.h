#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "base/cli/client/admin_call.h"
#include "containers/cli/logs/log_reader.h"

namespace app {

/// The exit status of `service run` if the command did not run or its result is unknown.
constexpr int kRunFailed = 125;

/// Follows a one-off run: prints its output, waits for its end and removes its temporary stack.
class AttachedRun {
 public:
  AttachedRun(const ports::asio::any_io_executor& executor, AdminOptions wish, std::string id,
              std::string stack);

  /// Returns the exit status for the process.
  ports::Task<int> follow();

  /// Makes follow() stop the run and return 128 + `signal`.
  void interrupt(int signal);

 private:
  enum class Until : std::uint8_t { started, ended };

  /// Returns the instance, or null after an interruption. conflict: the run cannot start.
  ports::Task<core::Result<ApiJson>> await_state(Until until);
  ports::Task<core::Result<void>> copy_output();
  ports::Task<core::Result<ApiJson>> await_result();
  ports::Task<void> remove_stack();
  bool print_entries(const std::vector<LogEntry>& entries);

  const AdminOptions wish_;
  const std::string id_;
  const std::string stack_;
  AdminClient client_;
  LogReader reader_;
  std::uint64_t received_ = 0;  // Records of the current log response.
  std::uint64_t printed_ = 0;   // A new response starts at the first record again.
  bool is_stdout_closed_ = false;
  int signal_ = 0;
};

}  // namespace app
