#pragma once

#include <set>
#include <string>
#include <utility>

#include "streams/engine/engine.h"
#include "streams/kafka/records/request_waits.h"
#include "streams/node/topics/outcome_reader.h"
#include "streams/protocol/kafka/fetch.h"

namespace drivers {

/// Reads batches for consumers.
class FetchService {
 public:
  /// `max_fetch` limits the bytes of one response.
  FetchService(Engine& engine, RequestWaits& waits, std::size_t max_fetch)
      : engine_(engine), waits_(waits), max_fetch_(max_fetch), outcomes_(engine) {}

  /// Waits for the request's minimum size, for at most its wait time.
  ports::Task<kafka::FetchAnswer> fetch(kafka::FetchRequest request);

 private:
  class Waiter;

  ports::Task<std::size_t> fetch_all(const kafka::FetchRequest& request, kafka::FetchAnswer& answer,
                                     bool& must_answer);
  ports::Task<kafka::FetchAnswer::Partition> fetch_one(Engine::Confirmation confirmed,
                                                       std::string topic,
                                                       kafka::FetchRequest::Partition wanted,
                                                       std::size_t room, bool is_first,
                                                       bool is_committed);
  ports::Task<void> tell_aborted(OutcomeReader::Run run, kafka::FetchAnswer::Partition& told);
  void add_leaders(kafka::FetchAnswer& answer) const;
  void note_damage(const std::string& stream, std::int64_t offset, const core::Error& error);

  Engine& engine_;
  RequestWaits& waits_;
  const std::size_t max_fetch_;
  OutcomeReader outcomes_;
  std::set<std::pair<std::string, std::int64_t>> damage_;  // Logged, by stream and offset.
};

}  // namespace drivers
