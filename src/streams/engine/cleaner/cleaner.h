#pragma once

#include <map>

#include "base/drivers/slice.h"
#include "streams/engine/engine.h"
#include "streams/engine/upload/uploader.h"
#include "streams/model/cleaner/cleaner_plan.h"

namespace drivers {

/// Compacts this node's partitions by key, one at a time (docs/internals/key-compaction.md).
class Cleaner {
 public:
  Cleaner(Engine& engine, Uploader& uploader)
      : engine_(engine),
        uploader_(uploader),
        context_(engine.context()),
        slice_(context_.ports.executor) {}

  /// Runs until it is cancelled.
  ports::Task<void> run();

 private:
  /// A partition of this node whose cleanup.policy includes compact.
  struct Watched {
    core::Time next_look{};
    core::Index request{};  // The one that was tried last.
    std::uint64_t dirty_bytes = 0;
    bool is_enabled = true;
  };

  ports::Task<void> release_wal();
  ports::Task<void> find_partitions();
  ports::Task<void> look_at(core::StreamId id, Watched& watched);
  void measure(core::StreamId id, Watched& watched);
  ports::Task<core::Result<bool>> clean(core::StreamId id);
  void publish_compaction(core::StreamId id);
  void report(core::StreamId id, const core::Error& error);

  Engine& engine_;
  Uploader& uploader_;
  EngineContext& context_;
  Slice slice_;
  std::map<core::StreamId, Watched> watched_;
  std::uint64_t released_appends_ = 0;  // EngineStats::appends at the last release_wal().
  core::Time next_release_{};
};

}  // namespace drivers
