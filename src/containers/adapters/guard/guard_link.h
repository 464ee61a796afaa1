#pragma once

#include <boost/asio/any_io_executor.hpp>
#include <boost/asio/local/stream_protocol.hpp>
#include <boost/asio/steady_timer.hpp>
#include <deque>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/core/result.h"
#include "base/ports/signal.h"
#include "base/ports/task.h"
#include "containers/guard/wire.h"

namespace adapters {

struct GuardReply {
  guard::AnswerHead head;
  std::string text;
};

/// The connection to the guard, and how one comes to be there. Carries one request at a time, to
/// its end: whoever asked may stop waiting, and the guard must not be taken for one that hangs.
class GuardLink : public std::enable_shared_from_this<GuardLink> {
 public:
  GuardLink(ports::asio::any_io_executor executor, std::string path,
            std::vector<std::string> start);

  ports::Task<core::Result<GuardReply>> ask(guard::Request request);

  void set_start(std::vector<std::string> start) { start_ = std::move(start); }

  /// For good.
  void close();

 private:
  using Socket = ports::asio::local::stream_protocol::socket;

  struct Question {
    guard::Request request;
    std::optional<core::Result<GuardReply>> reply;
  };

  /// Answers what waits, until nothing does.
  static ports::Task<void> run(std::shared_ptr<GuardLink> self);
  ports::Task<core::Result<GuardReply>> exchange(const guard::Request& request);
  ports::Task<core::Result<void>> connect();
  ports::Task<core::Result<void>> start_guard();
  bool try_connect();
  void kill_hung_guard();
  ports::Task<void> replace_outdated_guard();

  ports::asio::any_io_executor executor_;
  const std::string path_;
  std::vector<std::string> start_;
  std::shared_ptr<Socket> socket_;  // Shared with a limit that may come after this is gone.
  ports::Signal answered_;
  std::deque<std::shared_ptr<Question>> questions_;
  bool is_running_ = false;
  bool is_closed_ = false;
};

}  // namespace adapters
