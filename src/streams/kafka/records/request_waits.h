#pragma once

#include "base/ports/signal.h"
#include "streams/engine/engine.h"

namespace drivers {

/// The waits of requests for partitions, which all end when the node shuts down.
class RequestWaits {
 public:
  explicit RequestWaits(Engine& engine) : engine_(engine), ending_(engine.executor()) {}

  /// Waits while this node is transferring the stream, for at most the transfer timeout. Until the
  /// stream has moved, a client that receives an error would retry on this node.
  ports::Task<void> await_transfer(core::StreamId id);

  /// Ends the current waits. Later requests do not wait.
  void end() {
    is_ending_ = true;
    ending_.notify_all();
  }
  bool is_ending() const { return is_ending_; }
  /// Returns at the next call of end().
  ports::Task<void> until_end() { return ending_.wait(); }

 private:
  Engine& engine_;
  bool is_ending_ = false;
  ports::Signal ending_;
};

}  // namespace drivers
