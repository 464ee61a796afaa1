#pragma once

#include <boost/asio/thread_pool.hpp>
#include <functional>
#include <nlohmann/json.hpp>
#include <optional>
#include <string>
#include <vector>

#include "containers/cli/exec/exec_connection.h"
#include "containers/cli/exec/local_terminal.h"

namespace app {

constexpr int kSignalStatusBase = 128;

/// Copies between the standard streams and an exec connection. The streams are shared with other
/// processes and must stay blocking, so two threads serve them while pings continue.
///
/// A blocked read of stdin cannot be cancelled. After copy() has been called, the object must
/// therefore live until leave() ends the process.
class ExecStreams {
 public:
  /// Takes a frame of output. An error ends the copy.
  using Sink = std::function<ports::Task<core::Result<void>>(container::ExecFrame)>;

  /// Uses the options of stdin and the terminal. In raw mode, `fatal_signals` restore the terminal
  /// and end the process.
  ExecStreams(const ports::asio::any_io_executor& executor, container::ExecOptions options,
              std::vector<int> fatal_signals);

  ExecConnection& connection() { return connection_; }

  /// Call it once, after the connection is open. Returns the command's exit status after all its
  /// output. After an error, output may be missing and the connection is closed.
  ports::Task<core::Result<int>> copy(Sink sink);

  /// Writes to stdout or stderr. Returns 0 or an errno value.
  ports::Task<int> write(int descriptor, std::string bytes);

  [[noreturn]] void leave(int status);

 private:
  ports::Task<core::Result<int>> receive_output(Sink sink);
  ports::Task<void> send_input();
  ports::Task<void> send_pings();
  ports::Task<void> send_size();
  ports::Task<void> watch_signals();

  ports::asio::any_io_executor executor_;
  const container::ExecOptions options_;
  const std::vector<int> fatal_signals_;
  ExecConnection connection_;
  RawTerminal terminal_;
  std::optional<core::Error> input_error_;
  ports::asio::thread_pool threads_{2};
};

/// Whether all strings in the value are valid UTF-8.
bool is_valid_utf8(const nlohmann::ordered_json& json);

}  // namespace app
