#pragma once

#include "streams/engine/append/append_queue.h"
#include "streams/engine/append/stream_finder.h"
#include "streams/engine/lifecycle/use_keeper.h"

namespace drivers {

/// Serves the requests that change no stream. Engine and StreamService document the methods.
class StreamReader {
 public:
  using Confirmation = core::Result<void>;

  StreamReader(EngineContext& context, StreamFinder& finder, AppendQueue& queue, UseKeeper& uses)
      : context_(context), finder_(finder), queue_(queue), uses_(uses) {}

  ports::Task<core::Result<stream::ReadReply>> read(std::optional<Confirmation> confirmed,
                                                    stream::ReadRequest request);
  ports::Task<core::Result<stream::StreamFacts>> facts(std::optional<Confirmation> confirmed,
                                                       std::string name);
  ports::Task<core::Result<std::vector<ListedStream>>> list(ListRequest request);
  void follow(std::string name, std::weak_ptr<TailListener> listener);
  void follow(const stream::View& view, core::StreamId id, std::weak_ptr<TailListener> listener);
  std::optional<core::Offset> known_tail(const stream::View& view, core::StreamId id,
                                         const stream::StreamRow& row);

 private:
  void add_listener(core::StreamId id, const stream::StreamRow* row,
                    std::weak_ptr<TailListener> listener);

  EngineContext& context_;
  StreamFinder& finder_;
  AppendQueue& queue_;
  UseKeeper& uses_;
};

}  // namespace drivers
