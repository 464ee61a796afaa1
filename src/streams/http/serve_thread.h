#pragma once

#include <algorithm>
#include <boost/asio/co_spawn.hpp>
#include <boost/asio/use_awaitable.hpp>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/core/bytes.h"
#include "base/core/random.h"
#include "base/core/time.h"
#include "base/http/coding.h"
#include "base/ports/timers.h"
#include "streams/engine/stream_service.h"
#include "streams/http/feed.h"
#include "streams/http/metrics.h"
#include "streams/protocol/http/body.h"
#include "streams/protocol/http/parsed.h"
#include "streams/protocol/http/target.h"

namespace drivers {

class Engine;
struct GroupCoordinator;

struct ServeOptions {
  core::Time long_poll_timeout = std::chrono::seconds(25);
  core::Time sse_max_duration = std::chrono::seconds(55);
  /// The official client stops for good, without a word, after three answers in a row that end
  /// within a second: it takes them for those of a proxy that holds events back.
  core::Time sse_min_duration = std::chrono::milliseconds(1'100);
  core::Time sse_heartbeat = std::chrono::seconds(15);  // An idle one says so often that it lives.
  std::size_t max_answer = 0;                    // Of a read that does not wait; 0: up to the tail.
  std::size_t read_chunk = 4 * 1024 * 1024;      // Read at once; live readers get no more at once.
  std::size_t sse_chunk = 512 * 1024;            // Of one event while a reader catches up.
  std::size_t feed_window = 256 * 1024;          // Kept of each stream that is followed.
  std::size_t max_outgoing = 256 * 1024 * 1024;  // Answers not yet sent: beyond it they get small.
  durable::StreamRoots roots{};                  // Below which paths streams are.
  std::uint64_t seed = 0;                        // For what must not be guessed or alike.
  /// Called on the logic thread if the service refused a good body: why the topic that the stream
  /// is a partition of takes no batch of so many bytes.
  std::function<durable::Refusal(const std::string& name, std::size_t bytes)> topic_refusal{};
  /// Frames large bodies, each of which costs up to a third of a second, so that nobody waits for
  /// them but who sent them. None: the network threads do.
  std::optional<ports::asio::any_io_executor> aside{};
  Engine* engine = nullptr;            // For the node reports. Null: they are not served.
  GroupCoordinator* groups = nullptr;  // Null without Kafka.
};

/// What the handlers of one network thread share. Used on that thread only.
class ServeThread {
 public:
  ServeThread(StreamService& service, ports::asio::any_io_executor logic,
              ports::asio::any_io_executor network, const ports::Timers& with_clock,
              HttpMetrics& with_metrics, const ServeOptions& how, std::uint64_t seed,
              std::size_t max_outgoing)
      : feeds(service, logic, network, how.feed_window, max_outgoing / kFeedShare),
        base64_feeds(service, logic, network, how.feed_window, max_outgoing / kFeedShare),
        random(seed),
        clock(with_clock),
        metrics(with_metrics),
        options(how),
        service_(service),
        logic_(std::move(logic)),
        is_logic_(logic_ == network),
        max_outgoing_(max_outgoing) {}

  /// Runs `task` on the logic thread and then goes on here. If this is the logic thread, it is a
  /// plain call.
  template <class T>
  ports::Task<T> on_logic(ports::Task<T> task) {
    if (is_logic_) return task;
    return ports::asio::co_spawn(logic_, std::move(task), ports::asio::use_awaitable);
  }

  StreamService& service() { return service_; }
  const ports::asio::any_io_executor& logic() const { return logic_; }

  ports::Task<core::Result<stream::ReadReply>> read(stream::ReadRequest request) {
    return on_logic(service_.read(std::move(request)));
  }

  /// How much is read for one answer, or for its first part: what is to be coded keeps the thread
  /// busy, so that is less.
  std::size_t read_size(http::Coding coding) const {
    constexpr std::size_t kMostCoded = 1024 * 1024;
    const bool is_coded = coding != http::Coding::identity;
    return is_coded ? std::min(kMostCoded, options.read_chunk) : options.read_chunk;
  }

  /// How large an answer may be now: `wanted`, but less when readers are slow to take theirs.
  std::size_t allowance(std::size_t wanted) const;

  /// Answers that wait for slow readers hold all the memory they may: no more of them.
  bool is_full() const { return *outgoing_ > max_outgoing_; }

  /// Counts a large body until it is sent, by a part without bytes that knows when it is dropped.
  void charge(std::vector<core::Bytes>& body);
  /// Counts `size` bytes for as long as the result exists. Returns null if they are too few to
  /// count.
  std::shared_ptr<const void> hold(std::size_t size);

  /// A place among the answers on their way that are coded as they go, each of which holds up to
  /// two megabytes. Who finds none sends as it is.
  class EncoderSeat {
   public:
    explicit EncoderSeat(ServeThread& thread)
        : thread_(thread), is_taken_(thread.encoders_ < kMostEncoders) {
      if (is_taken_) ++thread_.encoders_;
    }
    ~EncoderSeat() {
      if (is_taken_) --thread_.encoders_;
    }
    EncoderSeat(const EncoderSeat&) = delete;
    EncoderSeat& operator=(const EncoderSeat&) = delete;
    bool is_taken() const { return is_taken_; }

   private:
    ServeThread& thread_;
    const bool is_taken_;
  };

  durable::BodyFramer framer;
  http::PiecePacker packer;
  FeedTable feeds;
  FeedTable base64_feeds;  // Of texts, for who wants their very bytes.
  core::Random random;
  const ports::Timers& clock;
  HttpMetrics& metrics;
  const ServeOptions& options;
  bool ending = false;  // Live reads end now.

 private:
  static constexpr std::size_t kMostEncoders = 32;
  static constexpr std::size_t kFeedShare = 4;  // What feeds hold beside answers: a quarter.
  std::size_t encoders_ = 0;
  StreamService& service_;
  ports::asio::any_io_executor logic_;
  bool is_logic_;
  std::size_t max_outgoing_;
  std::shared_ptr<std::size_t> outgoing_ = std::make_shared<std::size_t>(0);
};

}  // namespace drivers
