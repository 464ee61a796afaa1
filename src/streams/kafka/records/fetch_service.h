#pragma once

#include <memory>
#include <vector>

#include "base/ports/request_memory.h"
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

  /// Waits until the request's minimum size is ready, for at most its wait time. As in Kafka, a
  /// partition counts up to its own size limit, and the minimum is at most the response's limit.
  /// A fetch whose partitions all have records returns at least one batch, however slow the store
  /// is. `memory` counts the response's records; null: there is no budget.
  ports::Task<kafka::FetchAnswer> fetch(kafka::FetchRequest request, FetchClient client = {},
                                        ports::MemoryHold* memory = nullptr);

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
    std::size_t ready_bytes = 0;  // These count toward the minimum.
    bool is_full = false;         // The response's limit has kept records out.
    bool has_error = false;
    std::vector<Slot*> slots{};
  };

  ports::Task<Found> read_due(FetchSession& session, Limits limits, ports::MemoryAccount account);
  ports::Task<void> await_change(FetchSession& session, core::Time deadline,
                                 ports::MemoryAccount account);
  ports::Task<void> await_room(ports::MemoryHold& memory, std::size_t bytes, core::Time deadline);
  ports::Task<std::vector<Slot*>> read_slots(Engine::Confirmation confirmed,
                                             std::vector<Slot*> slots, Limits limits,
                                             bool& is_full);
  bool needs_read(Slot& slot, bool is_confirmed, bool is_committed, bool& is_optional);
  static ports::Task<void> run_read(ports::Task<Fetched> read, std::shared_ptr<Reads> reads,
                                    std::size_t index);
  ports::Task<void> await_reads(Reads& reads, const std::vector<Slot*>& slots, Limits limits);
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
