#pragma once

#include <string>
#include <vector>

#include "streams/engine/stream_service.h"
#include "streams/model/state/command.h"

namespace drivers {

class AppendQueue;
class StreamFinder;
class StreamReader;
class Uploader;
struct EngineContext;

/// Deletes and trims streams, and manages the streams of topics. The commands for all partitions of
/// a topic are appended atomically, so a crash cannot leave half a topic.
class StreamAdmin {
 public:
  StreamAdmin(EngineContext& context, StreamFinder& finder, AppendQueue& queue,
              StreamReader& reader, Uploader& uploader)
      : context_(context), finder_(finder), queue_(queue), reader_(reader), uploader_(uploader) {}

  /// Creates byte streams on the least loaded nodes. The last stream gets the settings `first`.
  /// Returns false for each name that was taken.
  ports::Task<core::Result<std::vector<bool>>> create_streams(std::vector<std::string> names,
                                                              stream::TopicSettings first);
  /// Creates one byte stream on the least loaded node. conflict: the name is taken.
  ports::Task<core::Result<void>> create_anywhere(
      std::string name, stream::TopicSettings topic = stream::TopicSettings());
  /// conflict: the settings are no longer `seen`, or the topic's first stream is gone.
  ports::Task<core::Result<void>> configure_topic(core::StreamId first, stream::TopicSettings seen,
                                                  stream::TopicSettings wanted);

  ports::Task<core::Result<TrimStatus>> trim(std::string name, core::Offset start);
  ports::Task<core::Result<DeleteStatus>> remove(std::string name);
  /// Transfers a stream to this node and deletes it.
  ports::Task<core::Result<DeleteStatus>> remove_anywhere(std::string name);
  /// Transfers streams to this node and deletes them. It is safe to retry after an error.
  /// not_found: all streams were deleted already.
  ports::Task<core::Result<void>> remove_streams(std::vector<std::string> names);

 private:
  ports::Task<core::Result<void>> gather(std::vector<std::string> names);

  EngineContext& context_;
  StreamFinder& finder_;
  AppendQueue& queue_;
  StreamReader& reader_;
  Uploader& uploader_;
};

}  // namespace drivers
