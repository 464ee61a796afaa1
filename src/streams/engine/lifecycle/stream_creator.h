#pragma once

#include "streams/engine/append/appender.h"

namespace drivers {

/// Creates streams and forks with their initial content.
class StreamCreator {
 public:
  StreamCreator(EngineContext& context, StreamFinder& finder, AppendQueue& queue,
                Appender& appender, Uploader& uploader, Creations& creations)
      : context_(context),
        finder_(finder),
        queue_(queue),
        appender_(appender),
        uploader_(uploader),
        creations_(creations) {}

  /// Requests for one name run one at a time. A repeated request completes an interrupted one.
  ports::Task<core::Result<stream::CreateReply>> create(stream::CreateRequest request);

 private:
  ports::Task<core::Result<stream::CreateReply>> create_alone(stream::CreateRequest request);
  bool awaits_its_first(const FoundStream& found);
  ports::Task<core::Result<stream::CreateReply>> answer_existing(FoundStream found,
                                                                 stream::CreateRequest request);
  ports::Task<core::Result<stream::CreateStatus>> resolve_fork(const stream::CreateRequest& request,
                                                               stream::CreateStream& command,
                                                               stream::FramedBatch& content);
  ports::Task<core::Result<stream::CreateStatus>> place_sub_offset(stream::ForkPoint& point,
                                                                   stream::StreamConfig config,
                                                                   core::Offset tail);
  ports::Task<core::Result<stream::CreateStatus>> add_fork_prefix(stream::ForkPoint point,
                                                                  stream::StreamConfig config,
                                                                  core::WallMs at_ms,
                                                                  stream::FramedBatch& content);
  ports::Task<core::Result<stream::CreateReply>> finish_creation(core::StreamId id,
                                                                 stream::FramedBatch content,
                                                                 bool closed, core::WallMs at_ms);

  EngineContext& context_;
  StreamFinder& finder_;
  AppendQueue& queue_;
  Appender& appender_;
  Uploader& uploader_;
  Creations& creations_;
};

}  // namespace drivers
