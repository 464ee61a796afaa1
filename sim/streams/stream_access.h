#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>

#include "base/core/result.h"
#include "base/ports/task.h"
#include "streams/engine/stream_service.h"

namespace sim {

/// The stream service as its clients reach it, over a network: a node that is down refuses
/// (unavailable); one that dies meanwhile, or whose answer is lost, gives `unknown`.
class StreamAccess {
 public:
  template <class T>
  using Answer = ports::Task<core::Result<T>>;

  StreamAccess() = default;
  StreamAccess(const StreamAccess&) = delete;
  StreamAccess& operator=(const StreamAccess&) = delete;
  virtual ~StreamAccess() = default;

  virtual Answer<stream::CreateReply> create(stream::CreateRequest request) = 0;
  virtual Answer<stream::AppendReply> append(stream::AppendRequest request) = 0;
  virtual Answer<stream::ReadReply> read(stream::ReadRequest request) = 0;
  virtual Answer<stream::StreamFacts> facts(std::string name) = 0;
  virtual Answer<drivers::DeleteStatus> remove(std::string name) = 0;
  virtual Answer<drivers::TrimStatus> trim(std::string name, core::Offset start) = 0;
  /// `found` hears which stream it is, before the listener hears anything; 0: there is none.
  virtual Answer<bool> follow(std::string name, std::weak_ptr<drivers::TailListener> listener,
                              std::function<void(core::StreamId)> found) = 0;

  /// Grows whenever a process begins: what a follower waits for may not come any more, and of uses
  /// of streams with a TTL less is known.
  virtual std::uint64_t lives() const = 0;
};

}  // namespace sim
