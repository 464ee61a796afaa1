#pragma once

#include <array>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <tuple>
#include <vector>

#include "base/adapters/files/file.h"
#include "base/ports/replies.h"
#include "base/ports/signal.h"
#include "base/ports/timers.h"

// Calls blocking functions in a child process. A thread that hangs in the kernel would keep its
// whole process from exiting, with all its locks and sockets. Both processes run the same program,
// so the format of their messages can change freely.

namespace adapters {

/// An encoded call of a function that returns a Result<Reply>.
template <class ReplyType>
struct WorkerRequest {
  using Reply = ReplyType;
  std::string bytes;
};

/// The request and the handler of one function.
template <auto kFunction, class Signature = decltype(kFunction)>
struct WorkerOperation;

template <auto kFunction, class Reply, class... Arguments>
struct WorkerOperation<kFunction, core::Result<Reply> (*)(Arguments...)> {
  static WorkerRequest<Reply> request(std::size_t number,
                                      const std::decay_t<Arguments>&... arguments) {
    core::CborWriter out;
    out.put_unsigned(number);
    (core::encode(out, arguments), ...);
    return {std::move(out).take()};
  }

  static core::Result<std::string> serve(core::CborReader& in) {
    std::tuple<std::decay_t<Arguments>...> arguments;
    const auto decode = [&in](auto&... each) { return (core::decode(in, each) && ...); };
    if (!std::apply(decode, arguments) || !in.at_end())
      return core::fail(core::Errc::corrupt, in.error());
    return ports::encode_reply(std::apply(kFunction, arguments));
  }
};

using WorkerHandler = core::Result<std::string> (*)(core::CborReader&);

/// Serves requests on standard input, which is a socket, until it is closed or the parent exits.
[[noreturn]] void serve_worker_requests(const char* name, std::span<const WorkerHandler> handlers);

/// The functions that a worker program runs.
template <auto... kFunctions>
struct WorkerOperations {
  template <auto kFunction, class... Arguments>
  static auto request(const Arguments&... arguments) {
    using Operation = WorkerOperation<kFunction>;
    static_assert((std::is_same_v<Operation, WorkerOperation<kFunctions>> || ...));
    constexpr std::array kMatches{std::is_same_v<Operation, WorkerOperation<kFunctions>>...};
    std::size_t number = 0;
    while (!kMatches.at(number)) ++number;
    return Operation::request(number, arguments...);
  }

  /// The main function of the worker process.
  [[noreturn]] static void serve(const char* name) {
    serve_worker_requests(name, std::array{&WorkerOperation<kFunctions>::serve...});
  }
};

struct WorkerTimeout {
  core::Time after{};
  core::Error error;
};

/// Runs requests one at a time in a child process, which starts on demand.
class Worker {
 public:
  struct Program {
    std::vector<std::string> command;
    core::Error exit_error;  // For a process that exits during a call. Its last line is appended.
  };

  Worker(const ports::asio::any_io_executor& executor, ports::Timers& timers, Program program);
  Worker(const Worker&) = delete;
  Worker& operator=(const Worker&) = delete;
  ~Worker();

  /// After a timeout or a cancellation, a request that has started continues, and later requests
  /// wait for it. corrupt: the reply is malformed.
  template <class Reply>
  ports::Task<core::Result<Reply>> call(WorkerRequest<Reply> request,
                                        std::optional<WorkerTimeout> timeout = std::nullopt) {
    return ports::decode_reply<Reply>(send(std::move(request.bytes), std::move(timeout)));
  }

  /// The part of call() that is no template, for functions that wrap it.
  ports::Task<core::Result<std::string>> send(std::string request,
                                              std::optional<WorkerTimeout> timeout);

  /// Passes the file to the next process as its standard output, and then closes it here.
  void set_output(File output) { output_ = std::move(output); }

  /// Kills the process without waiting for it, and fails all current calls with `unknown`.
  void abandon(const std::string& reason = "the worker process was stopped");

  /// Kills the process, and waits at most `wait` for the end of its request. A process that hangs
  /// in the kernel remains busy.
  ports::Task<void> stop(core::Time wait);

  /// Frees the memory of a process that has had no request for a while.
  void stop_if_idle();

  bool is_busy() const;

  /// The last line that the process has printed.
  std::string progress() const;

 private:
  struct Process;
  using Outcome = std::optional<core::Result<std::string>>;

  static ports::Task<void> exchange(std::shared_ptr<Process> process, std::string bytes,
                                    std::shared_ptr<Outcome> outcome);
  core::Result<void> start();

  ports::asio::any_io_executor executor_;
  ports::Timers& timers_;
  const Program program_;
  std::shared_ptr<Process> process_;
  core::Time used_at_{};
  File output_;
};

/// Waits for the signal, but not beyond the deadline. False: the deadline had passed already, or
/// the caller was cancelled.
ports::Task<bool> wait_for_signal(std::shared_ptr<ports::Signal> signal, ports::Timers& timers,
                                  std::optional<core::Time> deadline);

}  // namespace adapters
