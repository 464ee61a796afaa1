#pragma once

#include <memory>
#include <vector>

#include "streams/kafka/records/fetch_session.h"
#include "streams/kafka/records/partition_ids.h"
#include "streams/kafka/records/partition_reader.h"

namespace drivers {

/// Serves fetches. It divides a response among the partitions, reads them concurrently, and while
/// it waits examines only those that change.
class FetchService {
 public:
  /// `max_fetch` limits the bytes of one response.
  FetchService(Engine& engine, RequestWaits& waits, std::size_t max_fetch);

  /// Waits for the request's minimum size, for at most its wait time. A response has at least one
  /// batch if there is one, however slow the store is.
  ports::Task<kafka::FetchAnswer> fetch(kafka::FetchRequest request, FetchClient client = {});

 private:
  using Slot = FetchSession::Slot;
  struct Limits {
    std::size_t min_bytes = 0;
    std::size_t max_bytes = 0;
    core::Time wait_end{};
    bool is_committed = false;
  };
  struct Reads;
  struct Found {
    std::size_t bytes = 0;
    std::size_t gap_bytes = 0;
    bool has_error = false;
  };

  ports::Task<std::vector<Slot*>> read_slots(Engine::Confirmation confirmed,
                                             std::vector<Slot*> slots, Limits limits);
  bool needs_read(Slot& slot, bool is_confirmed, bool is_committed, bool& is_optional);
  static ports::Task<void> run_read(ports::Task<Fetched> read, std::shared_ptr<Reads> reads,
                                    std::size_t index);
  ports::Task<void> await_reads(Reads& reads, Limits limits);
  static Found fit_response(const std::vector<Slot*>& slots, std::size_t max_bytes);
  void follow(const std::vector<Slot*>& slots);
  void add_leaders(kafka::FetchAnswer& answer) const;

  Engine& engine_;
  RequestWaits& waits_;
  const std::size_t max_fetch_;
  PartitionReader reader_;
  PartitionIds partitions_;
  FetchSessions sessions_;
};

}  // namespace drivers
