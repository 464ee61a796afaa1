#include "streams/kafka/records/fetch_service.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "base/drivers/slice.h"
#include "base/ports/concurrency.h"
#include "streams/kafka/partition_leaders.h"
#include "streams/model/record/gap_batch.h"

namespace drivers {
namespace {

// kafka-go rewinds to offset 1 if a lone gap batch arrives before the fetch's wait time is over.
// The margin covers its rounding of that time.
constexpr std::chrono::milliseconds kGapWaitMargin{5};

// A response that has enough records waits this long for its other reads. Those that take longer
// fill the cache for the next fetch.
constexpr core::Time kSlowReadWait = std::chrono::milliseconds(100);

// A trim or a new leader epoch does not change a stream's tail, so a session looks for them.
constexpr core::Time kFullPassInterval = std::chrono::seconds(1);

// A fetch that holds memory while it waits checks this often whether the budget has ended it.
constexpr core::Time kFetchEndInterval = std::chrono::milliseconds(250);

// The cost of starting a read, in steps of a slice.
constexpr std::size_t kStepsPerPartitionRead = 2;

std::size_t positive_size(std::int32_t bytes) {
  return static_cast<std::size_t>(std::max(bytes, 1));
}

/// Differs between incarnations, so that a client cannot resume another client's session by chance.
core::Random session_numbers(const Engine& engine) {
  const core::Life life = engine.life();
  return core::Random(engine.cluster().low ^ raw(life.epoch) << 32 ^ raw(life.node));
}

}  // namespace

/// The concurrent reads of a fetch. They may outlive it.
struct FetchService::Reads {
  struct Read {
    Slot* slot = nullptr;
    bool is_optional = false;  // The slot has a valid response without this read.
    std::optional<Fetched> result{};
  };

  explicit Reads(const ports::asio::any_io_executor& executor) : changed(executor) {}

  std::vector<Read> all;
  std::size_t running = 0;
  std::size_t required = 0;  // Those of `running` that are not optional.
  std::size_t bytes = 0;
  bool is_abandoned = false;
  ports::Signal changed;
};

FetchService::FetchService(Engine& engine, RequestWaits& waits, std::size_t max_fetch)
    : engine_(engine),
      waits_(waits),
      max_fetch_(max_fetch),
      reader_(engine, waits),
      sessions_(engine.executor(), session_numbers(engine)) {}

ports::Task<kafka::FetchAnswer> FetchService::fetch(kafka::FetchRequest request, FetchClient client,
                                                    ports::MemoryHold* memory) {
  ports::Timers& timers = engine_.timers();
  const Limits limits{
      .min_bytes = positive_size(request.min_bytes),
      .max_bytes = std::min(max_fetch_, positive_size(request.max_bytes)),
      .wait_end = timers.now() + std::chrono::milliseconds(std::max(request.max_wait_ms, 0)),
      .is_committed = request.is_committed};
  const auto begun = sessions_.begin(request, std::move(client), *engine_.view(), timers.now());
  if (!begun) co_return kafka::FetchAnswer{.error = begun.error(), .topics = {}, .leaders = {}};
  FetchSession& session = **begun;
  ports::MemoryHold unlimited;
  ports::MemoryHold& records = memory != nullptr ? *memory : unlimited;
  while (!records.account().is_ended()) {
    const bool is_ending = waits_.is_ending();
    const Found found = co_await read_due(session, limits, records.account());
    const core::Time deadline =
        limits.wait_end + (found.gap_bytes > 0 ? kGapWaitMargin : core::Time(0));
    const bool is_late = is_ending || timers.now() >= deadline;
    const bool is_ready = is_late || found.has_error || found.is_full || request.min_bytes <= 0 ||
                          session.size() == 0 ||
                          found.ready_bytes >= std::min(limits.min_bytes, limits.max_bytes);
    const bool has_room = is_ready && records.resize(found.bytes);
    if (!has_room) {
      // A waiting fetch keeps no records. It reads them again.
      records.release();
      for (Slot* slot : found.slots) limit_fetched(slot->latest, 0);
    }
    const bool is_done = has_room || is_late;
    if (!is_done || session.is_persistent()) follow(found.slots);
    if (is_done) break;
    if (is_ready) {
      co_await await_room(records, found.bytes, deadline);
    } else {
      co_await await_change(session, deadline, records.account());
    }
  }
  kafka::FetchAnswer answer = session.take_response(request.is_incremental());
  sessions_.finish(session, answer, timers.now());
  add_leaders(answer);
  co_return answer;
}

/// Gives each slot that may have changed its part of the response.
ports::Task<FetchService::Found> FetchService::read_due(FetchSession& session, Limits limits,
                                                        ports::MemoryAccount account) {
  const bool is_ending = waits_.is_ending();
  const Engine::Confirmation confirmed = co_await engine_.confirm_ownership();
  const core::Time now = engine_.timers().now();
  if (!confirmed || is_ending || now >= session.next_full_pass) {
    session.set_all_due();
    session.next_full_pass = now + kFullPassInterval;
  }
  const ports::MemoryPromise promise(account, limits.max_bytes);
  limits.max_bytes = promise.bytes();
  std::vector<Slot*> due = session.take_due();
  std::vector<Slot*> unread = due;
  bool is_full = false;
  while (!unread.empty())
    unread = co_await read_slots(confirmed, std::move(unread), limits, is_full);
  Found found = fit_response(due, limits.max_bytes);
  found.is_full = (found.is_full || is_full) && found.bytes > found.gap_bytes;
  found.slots = std::move(due);
  co_return found;
}

ports::Task<void> FetchService::await_change(FetchSession& session, core::Time deadline,
                                             ports::MemoryAccount account) {
  ports::Timers& timers = engine_.timers();
  const ports::MemoryStall stall(account);
  while (!session.has_changed() && !waits_.is_ending() && !account.is_ended() &&
         timers.now() < deadline) {
    const core::Time wake =
        account.held_bytes() > 0 ? std::min(deadline, timers.now() + kFetchEndInterval) : deadline;
    co_await ports::first_of(session.until_change(), waits_.until_end(), timers.sleep_until(wake));
  }
}

ports::Task<void> FetchService::await_room(ports::MemoryHold& memory, std::size_t bytes,
                                           core::Time deadline) {
  ports::Timers& timers = engine_.timers();
  const ports::MemoryStall stall(memory.account());
  while (!waits_.is_ending() && !memory.account().is_ended() && timers.now() < deadline) {
    co_await timers.sleep_until(
        std::min(deadline, timers.now() + ports::RequestMemory::kPollInterval));
    if (memory.resize(bytes)) break;
  }
}

/// Reads the slots, in order, for which the response probably has room. Returns the other slots
/// with records if those reads yield none, and otherwise sets `is_full` if there are such slots.
ports::Task<std::vector<FetchService::Slot*>> FetchService::read_slots(
    Engine::Confirmation confirmed, std::vector<Slot*> slots, Limits limits, bool& is_full) {
  const auto reads = std::make_shared<Reads>(engine_.executor());
  std::vector<Slot*> unread;
  std::size_t room = limits.max_bytes;
  Slice slice(engine_.executor());
  for (Slot* slot : slots) {
    if (slice.is_full()) co_await slice.pause();
    bool is_optional = false;
    if (!needs_read(*slot, confirmed.has_value(), limits.is_committed, is_optional)) continue;
    if (is_optional && room == 0) {
      unread.push_back(slot);
      continue;
    }
    const std::size_t share =
        std::clamp<std::size_t>(room, 1, positive_size(slot->wanted.max_bytes));
    const auto offset = static_cast<core::Offset>(std::max<std::int64_t>(slot->wanted.offset, 0));
    room -= std::min(room, engine_.estimate_read(slot->stream, offset, share));
    reads->all.push_back({slot, is_optional});
    reads->running += 1;
    reads->required += is_optional ? 0 : 1;
    auto read = reader_.read(confirmed, slot->topic.name, slot->wanted, share, limits.is_committed);
    ports::spawn(engine_.executor(), run_read(std::move(read), reads, reads->all.size() - 1));
    (void)slice.is_full(kStepsPerPartitionRead);
  }
  if (reads->running > 0) co_await await_reads(*reads, slots, limits);
  for (Reads::Read& read : reads->all) {
    if (read.result) read.slot->latest = std::move(*read.result);
  }
  // After a read that is still running, the response leaves the other slots for the next fetch.
  is_full = reads->bytes > 0 && !unread.empty();
  if (reads->bytes > 0 || reads->running > 0) unread.clear();
  co_return unread;
}

/// Gives the slot its response without records, and returns whether a read may change that. Sets
/// `is_optional` if that response is valid without the read.
bool FetchService::needs_read(Slot& slot, bool is_confirmed, bool is_committed, bool& is_optional) {
  const stream::ViewPtr view = engine_.view();
  const FetchSession::Topic& topic = slot.topic;
  const stream::Partition partition = partitions_.find(*view, topic.name, slot.wanted.index);
  slot.latest = Fetched{.index = slot.wanted.index};
  slot.stream = partition.id;
  slot.is_idle = false;
  // A topic's ID contains that of its first stream. The name may belong to another topic by now.
  const stream::StreamRow* first = view->find(core::StreamId{topic.id.low});
  if (topic.id.is_known() && (topic.name.empty() || first == nullptr || first->deleted)) {
    slot.latest.error = kafka::ErrorCode::unknown_topic_id;
    return false;
  }
  if (partition.row == nullptr) {
    slot.latest.error = kafka::ErrorCode::unknown_topic_or_partition;
    return false;
  }
  if (!is_confirmed) return true;
  std::optional<Fetched> known = reader_.watermarks(*view, partition, slot.wanted, is_committed);
  if (!known) return true;
  slot.latest = std::move(*known);
  const std::int64_t end = is_committed ? slot.latest.decided_end : slot.latest.high_watermark;
  slot.is_idle = slot.wanted.offset == end && end == slot.latest.high_watermark;
  is_optional = true;
  return slot.wanted.offset < end;
}

ports::Task<void> FetchService::run_read(ports::Task<Fetched> read, std::shared_ptr<Reads> reads,
                                         std::size_t index) {
  Fetched fetched = co_await std::move(read);
  reads->bytes += core::total_size(fetched.records);
  reads->running -= 1;
  reads->required -= reads->all[index].is_optional ? 0 : 1;
  // After the response, the records must not stay in memory until the slowest read has ended.
  if (!reads->is_abandoned) reads->all[index].result = std::move(fetched);
  reads->changed.notify_all();
}

/// A slow read does not delay the session's other partitions beyond the wait time, or once one of
/// them has new records.
ports::Task<void> FetchService::await_reads(Reads& reads, const std::vector<Slot*>& slots,
                                            Limits limits) {
  ports::Timers& timers = engine_.timers();
  FetchSession& session = slots.front()->session;
  const core::Time slow_at = timers.now() + kSlowReadWait;
  bool follows_idle = false;
  while (reads.running > 0) {
    if (reads.required > 0 || (reads.bytes == 0 && reads.running == session.size())) {
      co_await reads.changed.wait();
      continue;
    }
    if (timers.now() < slow_at) {
      co_await ports::first_of(reads.changed.wait(), timers.sleep_until(slow_at));
      continue;
    }
    const bool is_enough = reads.bytes >= std::min(limits.min_bytes, limits.max_bytes);
    if (is_enough || session.has_changed() || timers.now() >= limits.wait_end) break;
    if (!std::exchange(follows_idle, true)) {
      std::vector<Slot*> idle = slots;
      std::erase_if(idle, [](const Slot* slot) { return !slot->is_idle; });
      follow(idle);
      continue;
    }
    co_await ports::first_of(reads.changed.wait(), session.until_change(),
                             timers.sleep_until(limits.wait_end));
  }
  reads.is_abandoned = true;
}

/// Only the first batch may exceed the limits, because a client could otherwise never receive it.
FetchService::Found FetchService::fit_response(const std::vector<Slot*>& slots,
                                               std::size_t max_bytes) {
  Found found;
  for (Slot* slot : slots) {
    Fetched& fetched = slot->latest;
    found.has_error = found.has_error || fetched.error != kafka::ErrorCode::none;
    if (fetched.records.empty()) continue;
    const std::size_t own_limit = positive_size(slot->wanted.max_bytes);
    const std::size_t room = max_bytes - std::min(max_bytes, found.bytes);
    const std::size_t read_bytes = core::total_size(fetched.records);
    if (found.bytes > 0) limit_fetched(fetched, std::min(room, own_limit));
    const std::size_t bytes = core::total_size(fetched.records);
    found.bytes += bytes;
    if (stream::starts_with_gap(fetched.records)) {
      found.gap_bytes += bytes;
      continue;
    }
    // Kafka fills a limit with a part of the next batch, and counts that part.
    const bool is_cut = fetched.has_more || bytes < read_bytes;
    found.ready_bytes += is_cut ? std::max(bytes, own_limit) : bytes;
    found.is_full = found.is_full || (is_cut && room <= own_limit);
  }
  return found;
}

/// Makes sure that each slot is examined again when it can have records.
void FetchService::follow(const std::vector<Slot*>& slots) {
  const stream::ViewPtr view = engine_.view();
  for (Slot* slot : slots) {
    if (!slot->is_idle) slot->session.set_due(*slot);
    if (slot->latest.error != kafka::ErrorCode::none) continue;
    slot->seen = static_cast<core::Offset>(slot->latest.high_watermark);
    if (std::exchange(slot->followed, slot->stream) != slot->stream) {
      engine_.follow(*view, slot->stream, slot->weak_from_this());
    }
  }
}

void FetchService::add_leaders(kafka::FetchAnswer& answer) const {
  for (const auto& topic : answer.topics) {
    for (const auto& partition : topic.partitions) {
      if (!partition.leader) continue;
      answer.leaders = kafka_brokers(*engine_.view());
      return;
    }
  }
}

}  // namespace drivers
