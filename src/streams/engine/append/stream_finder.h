#pragma once

#include <optional>
#include <string>

#include "base/drivers/rounds.h"
#include "streams/engine/context.h"
#include "streams/model/plan/route.h"

namespace drivers {

struct FoundStream {
  core::StreamId id{};
  const stream::StreamRow* row = nullptr;  // Points into `view`.
  stream::ViewPtr view;
  bool is_expired = false;  // Its time is up, but the command log has not deleted it yet.
};

stream::StreamFacts stream_facts(const EngineContext& context, const FoundStream& found);

/// Finds streams by name, and decides whether this node may serve them.
class StreamFinder {
 public:
  explicit StreamFinder(EngineContext& context);

  /// Returns the stream's row in `view`, whichever node owns it.
  std::optional<FoundStream> find(stream::ViewPtr view, const std::string& name);

  /// Returns the stream if this node may serve it without waiting. Otherwise call look_up().
  std::optional<FoundStream> at_hand(const std::string& name);
  /// The same test for a stream that has not expired.
  bool is_at_hand(const stream::View& view, core::StreamId id, const stream::StreamRow& row);

  /// Returns a stream that this node serves or that is soft-deleted, or nothing if no stream has
  /// that name. An expired stream is deleted first, so that a crash cannot bring it back.
  /// elsewhere: another node serves it. unavailable: no node does at the moment.
  ports::Task<core::Result<std::optional<FoundStream>>> look_up(std::string name);

  /// If the stream is about to become this node's, waits for a view newer than `seen`. Otherwise
  /// returns the error for `route`. The first call sets the deadline `patience`.
  ports::Task<core::Result<void>> wait_for(stream::Route route, core::Index seen,
                                           std::optional<core::Time>& patience);

  /// Returns once the view has every entry that the command log had at the time of the call.
  ports::Task<core::Result<void>> catch_up() { return log_end_.ask(); }

  /// Drops the stream's state in memory if another node has owned the stream since it was loaded.
  void forget_if_stale(core::StreamId id, const stream::StreamRow& row);
  /// Drops the stream's state in memory, and tells its live readers.
  void drop(core::StreamId id);

 private:
  ports::Task<core::Result<void>> expire(core::StreamId id);

  EngineContext& context_;
  Rounds log_end_;
};

}  // namespace drivers
