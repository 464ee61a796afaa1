#pragma once

#include <cstdint>
#include <functional>

#include "base/drivers/rounds.h"
#include "streams/engine/context.h"

namespace drivers {

/// Has the command log hear when streams with a TTL were used, so that after a crash or a takeover
/// none of them lives shorter than it should, nor much longer (decision 13).
///
///     use ──> Expiry::touch ──> soon after, many at once ──────────────> command log
///                 └──> before it is answered, if the log is far behind ─┘
///                             └──> the log is away, or clocks are apart: a mark in the WAL
///
/// The newest mark stays until the command log has heard of all, and whoever replays one takes all
/// streams for used until then.
class UseKeeper {
 public:
  /// Leaves a record without entries in the write-ahead log, at the sequence that it answers or
  /// behind it.
  using Mark = std::function<ports::Task<core::Result<std::uint64_t>>()>;

  UseKeeper(EngineContext& context, Mark mark);

  /// Restarts the stream's TTL. Returns true if keep() must succeed before the request is answered.
  bool note_use(core::StreamId id, const stream::StreamRow& row) {
    return row.config.ttl_s && context_.expiry.touch(id, row, context_.now()) && !is_marked();
  }

  /// Returns once a crash forgets no use that was noted before. Where neither log takes anything, a
  /// node that is alone returns as well: reads go on. unavailable: one of several does not.
  ports::Task<core::Result<void>> keep();
  /// Whether `keep` has done all that it can until the command log hears of uses again.
  bool is_marked() const { return context_.lacks_uses && (context_.mark || has_given_up_); }

  /// A new mark, if the command log lacks uses.
  ports::Task<core::Result<void>> mark();

  /// Now and then: tells the command log of uses, and what time it is, if that is due.
  ports::Task<void> save();

  /// Writes to the command log all uses that it does not know of.
  ports::Task<core::Result<void>> save_all();

 private:
  ports::Task<core::Result<void>> save_some();
  ports::Task<core::Result<void>> tell(stream::TouchStreams uses);

  EngineContext& context_;
  Mark mark_;
  Rounds saves_;
  core::Time marked_at_{0};
  bool has_given_up_ = false;  // On a mark.
  bool has_told_ = false;      // What time it is, in this life.
};

}  // namespace drivers
