#pragma once

#include <optional>
#include <set>
#include <string>
#include <utility>

#include "streams/engine/engine.h"
#include "streams/kafka/records/request_waits.h"
#include "streams/model/topic.h"
#include "streams/node/topics/outcome_reader.h"
#include "streams/protocol/kafka/fetch.h"

namespace drivers {

using Fetched = kafka::FetchAnswer::Partition;

/// Produces the part of a fetch response that belongs to one partition.
class PartitionReader {
 public:
  PartitionReader(Engine& engine, RequestWaits& waits)
      : engine_(engine), waits_(waits), outcomes_(engine) {}

  /// Returns the response without records, if it is known without waiting. The caller needs a
  /// Confirmation.
  std::optional<Fetched> watermarks(const stream::View& view, const stream::Partition& partition,
                                    const kafka::FetchRequest::Partition& wanted,
                                    bool is_committed);

  /// Returns at most `room` bytes, or else one larger batch.
  ports::Task<Fetched> read(Engine::Confirmation confirmed, std::string topic,
                            kafka::FetchRequest::Partition wanted, std::size_t room,
                            bool is_committed);

 private:
  ports::Task<Fetched> fetch_one(Engine::Confirmation confirmed, std::string topic,
                                 kafka::FetchRequest::Partition wanted, std::size_t room,
                                 bool is_committed);
  ports::Task<void> tell_aborted(OutcomeReader::Run run, Fetched& told);
  void note_damage(const std::string& stream, std::int64_t offset, const core::Error& error);

  Engine& engine_;
  RequestWaits& waits_;
  OutcomeReader outcomes_;
  std::set<std::pair<std::string, std::int64_t>> damage_;  // Logged, by stream and offset.
};

/// Drops the batches beyond `room` bytes, and the aborted transactions that begin in them.
void limit_fetched(Fetched& fetched, std::size_t room);

}  // namespace drivers
