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
#include "base/ports/http.h"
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
  std::size_t max_answer = 0;                  // Of a read that does not wait; 0: up to the tail.
  std::size_t read_chunk = 4 * 1024 * 1024;    // Read at once; live readers get no more at once.
  std::size_t sse_chunk = 512 * 1024;          // Of one event while a reader catches up.
  std::size_t feed_window = 256 * 1024;        // Kept of each stream that is followed.
  std::size_t feed_bytes = 128 * 1024 * 1024;  // Kept of all those streams together.
  durable::StreamRoots roots{};                // Below which paths streams are.
  std::uint64_t seed = 0;                      // For what must not be guessed or alike.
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
  static constexpr const char* kOverloaded =
      "this node is overloaded: too many responses are waiting for slow clients to read them";

  ServeThread(StreamService& service, ports::asio::any_io_executor logic,
              ports::asio::any_io_executor network, const ports::Timers& with_clock,
              HttpMetrics& with_metrics, const ServeOptions& how, std::uint64_t seed,
              std::size_t feed_bytes)
      : feeds(service, logic, network, how.feed_window, feed_bytes / 2),
        base64_feeds(service, logic, network, how.feed_window, feed_bytes / 2),
        random(seed),
        clock(with_clock),
        metrics(with_metrics),
        options(how),
        service_(service),
        logic_(std::move(logic)),
        is_logic_(logic_ == network) {}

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

  /// Reads records for a response, and counts them in `memory`. The read is smaller than
  /// `request.max_bytes` while the budget is short, and has no records once the request's
  /// credential has expired. unavailable: the budget had no room within `patience`.
  ports::Task<core::Result<stream::ReadReply>> read_for(
      ports::HttpExchange& exchange, stream::ReadRequest request, ports::MemoryHold& memory,
      core::Time patience = ports::RequestMemory::kPatience);

  /// Waits until `memory` holds `bytes`. False: the peer is gone, or `give_up` has passed.
  ports::Task<bool> wait_for_room(ports::HttpExchange& exchange, ports::MemoryHold& memory,
                                  std::size_t bytes, core::Time give_up) const;

  /// Counts a body in the metrics, and makes it keep `memory` until it is sent.
  void charge(std::vector<core::Bytes>& body, ports::MemoryHold& memory);

  /// The time until the request's credential expires, or `limit` if that is shorter.
  core::Time credential_time(const ports::HttpExchange& exchange, core::Time limit) const;
  bool has_expired(const ports::HttpExchange& exchange) const {
    return credential_time(exchange, core::Time::max()) == core::Time::zero();
  }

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
  std::size_t encoders_ = 0;
  StreamService& service_;
  ports::asio::any_io_executor logic_;
  bool is_logic_;
};

}  // namespace drivers
