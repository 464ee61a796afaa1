#pragma once

#include <optional>
#include <set>
#include <string>

#include "streams/engine/append/append_queue.h"
#include "streams/engine/append/stream_finder.h"
#include "streams/engine/append/stream_opener.h"
#include "streams/engine/append_line.h"

namespace drivers {

class UseKeeper;

/// The names whose creation is in progress. There is one creation at a time for each name.
struct Creations {
  explicit Creations(ports::asio::any_io_executor executor) : ended(std::move(executor)) {}
  std::set<std::string> names;
  ports::Signal ended;
};

/// Checks append requests and submits those that pass.
///
/// Every check is a plain function. An append to an open stream passes them without a suspension
/// and waits only for the write-ahead log. If a check finds something to wait for, a coroutine
/// waits for it and then repeats the same checks.
class Appender {
 public:
  using Outcome = core::Result<stream::AppendReply>;

  Appender(EngineContext& context, StreamFinder& finder, StreamOpener& opener, AppendQueue& queue,
           UseKeeper& uses, Creations& creations)
      : context_(context),
        finder_(finder),
        opener_(opener),
        queue_(queue),
        uses_(uses),
        creations_(creations) {}

  /// Returns once the reply is durable. `place`, if not null, is left as soon as the request is
  /// decided. With `id`, the request's name is ignored.
  ports::Task<Outcome> append(stream::AppendRequest request, AppendLine::Place* place = nullptr,
                              std::optional<core::StreamId> id = std::nullopt);

 private:
  enum class Obstacle : std::uint8_t { none, creation, expiry, unsaved_use };
  /// A stream that can take an append now, or the reason why the request is refused.
  struct Target {
    FoundStream found{};
    ActiveStream* stream = nullptr;
    stream::AppendStatus refusal = stream::AppendStatus::not_found;  // If `stream` is null.
  };

  Obstacle obstacle_at(const FoundStream& found);
  core::Result<void> check_node() const;
  Target target_at_hand(const std::string& name);
  ports::Task<core::Result<Target>> wait_for_name(std::string name);
  ports::Task<core::Result<Target>> wait_for_stream(core::StreamId id);
  core::Result<stream::AppendDecision> decide(const Target& target,
                                              const stream::AppendRequest& request);
  ports::Task<core::Result<bool>> confirm(core::StreamId id, AppendLine::Place* place);

  EngineContext& context_;
  StreamFinder& finder_;
  StreamOpener& opener_;
  AppendQueue& queue_;
  UseKeeper& uses_;
  Creations& creations_;
};

}  // namespace drivers
