#pragma once

#include <cstddef>
#include <limits>
#include <memory>
#include <string>
#include <vector>

#include "base/core/bytes.h"
#include "base/ports/request_memory.h"
#include "base/ports/task.h"

namespace ports {

struct FrameReply {
  std::vector<core::Bytes> parts;  // Of one frame, without its length.
  bool is_silent = false;          // Nothing is answered.
  bool closes = false;             // The connection ends: after the answer, if there is one.
};

/// Answers requests that come as frames (a length of four bytes, then so many bytes) on connections
/// where answers leave in the order of the requests. Runs on the connection's thread.
class FrameHandler {
 public:
  virtual ~FrameHandler() = default;

  /// For a new connection: who answers it and no other. Null: this one does, as it does the others.
  /// The connection counts its frames in `memory`, and the part of a stalled response that the
  /// handler has not counted.
  virtual std::unique_ptr<FrameHandler> admit(const MemoryAccount& /*memory*/) { return nullptr; }

  /// How many bytes the next frame may have: of somebody who is not known yet it may be few.
  virtual std::size_t longest_frame() const { return std::numeric_limits<std::size_t>::max(); }

  /// Polled every few seconds. True closes the connection, even if requests are in progress.
  virtual bool must_close() { return false; }

  /// The frame is the handler's to keep. `from`: the address at the other end of the connection,
  /// without its port; it lives until this is answered.
  virtual Task<FrameReply> handle(core::Bytes frame, const std::string& from) = 0;

  /// Whether the request may be under way together with others of its kind that came right before
  /// it on the same connection; they are begun in order. All others have the connection to
  /// themselves.
  virtual bool may_overlap(const core::Bytes& frame) const = 0;
};

}  // namespace ports
