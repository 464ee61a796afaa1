#pragma once

#include <list>
#include <map>
#include <memory>
#include <string>

#include "base/ports/signal.h"

namespace drivers {

/// Those who append to a stream one behind the other, without waiting for answers: Kafka's clients.
/// What an append must wait for before it is decided may take less long for a later one; in line,
/// it stays behind all the same. Lives on the logic thread.
class AppendLine {
 public:
  explicit AppendLine(ports::asio::any_io_executor executor)
      : queues_(std::make_shared<Queues>(Queues{std::move(executor), {}})) {}

 private:
  using Queue = std::list<ports::Signal>;
  struct Queues {
    ports::asio::any_io_executor executor;
    std::map<std::string, Queue> of_stream;
  };

 public:
  /// From when an append came until it is decided, or given up. May outlive the line, as what
  /// waits in a coroutine does when all ends.
  class Place {
   public:
    Place(AppendLine& line, const std::string& stream);
    ~Place() { leave(); }
    Place(const Place&) = delete;
    Place& operator=(const Place&) = delete;

    /// Returns when all that came before have left.
    ports::Task<void> turn();
    /// Lets the next one go on. Nothing happens the second time.
    void leave();

   private:
    std::weak_ptr<Queues> queues_;
    std::map<std::string, Queue>::iterator queue_;
    Queue::iterator here_;
  };

 private:
  std::shared_ptr<Queues> queues_;
};

}  // namespace drivers
