#include "streams/kafka/records/fetch_service.h"

#include <algorithm>
#include <utility>

#include "base/ports/concurrency.h"
#include "streams/kafka/kafka_errors.h"
#include "streams/kafka/leader_epochs.h"
#include "streams/kafka/partition_leaders.h"
#include "streams/model/cleaner/cleaner_rules.h"
#include "streams/model/fork_parts.h"
#include "streams/model/record/cut_batch.h"
#include "streams/model/record/gap_batch.h"
#include "streams/model/record/record_batch.h"
#include "streams/model/topic.h"
#include "streams/protocol/http/read.h"

namespace drivers {

using kafka::ErrorCode;
using Fetched = kafka::FetchAnswer::Partition;

/// What one fetch waits for.
class FetchService::Waiter {
 public:
  explicit Waiter(ports::asio::any_io_executor executor) : news(std::move(executor)) {}

  /// Hears of the tail of one stream. What was there already is no news.
  class Ear final : public TailListener {
   public:
    Ear(Waiter& waiter, core::Offset seen) : waiter_(waiter), seen_(seen) {}
    void on_tail(std::shared_ptr<const stream::TailUpdate> update) override {
      if (!update->gone && update->tail <= seen_) return;
      waiter_.has_news = true;
      waiter_.news.notify_all();
    }

   private:
    Waiter& waiter_;
    const core::Offset seen_;
  };

  std::weak_ptr<TailListener> add(core::Offset seen) {
    ears_.push_back(std::make_shared<Ear>(*this, seen));
    return ears_.back();
  }

  ports::Signal news;
  bool has_news = false;

 private:
  std::vector<std::shared_ptr<Ear>> ears_;
};

namespace {

/// The stored batches of a slice, from the one on that has its first record, and without records
/// that are not this stream's: what a fork inherits may end inside of the last batch.
core::Result<core::Bytes> whole_batches(const stream::BatchSlice& slice) {
  const std::string_view all = slice.batches.view();
  std::size_t first = 0;
  std::size_t last = 0;
  std::size_t at = 0;
  core::Offset end = 0;
  while (at < all.size()) {
    TRY(const stream::BatchHeader header, stream::peek_batch(all.substr(at)));
    if (header.base >= slice.end) break;
    last = at;
    end = header.end;
    at += header.size;
    if (end <= slice.first) first = at;
  }
  if (end <= slice.end) return slice.batches.slice(first, at - first);
  TRY(const std::string cut, stream::cut_batch(all.substr(last), slice.end));
  return core::Bytes(std::string(all.substr(first, last - first)) + cut);
}

/// What a fork inherits was written at its parent's epochs, which may be higher than its own. In a
/// partition epochs never go back: consumers take that for lost records. So to them it is all of
/// epoch 0, and the fork's own first record is the first of the next one.
core::Bytes as_inherited(const core::Bytes& batches) {
  std::string copy(batches.view());
  for (std::size_t at = 0; at < copy.size();) {
    const auto header = stream::peek_batch(std::string_view(copy).substr(at));
    if (!header) break;  // They were walked before.
    stream::set_place(copy.data() + at, header->base, core::Epoch{});
    at += header->size;
  }
  return core::Bytes(std::move(copy));
}

/// The batches that a reply has, up to the first one that is damaged: the next fetch begins there.
/// Returns where they end. `own_from`: what comes before was written to a parent.
core::Result<core::Offset> take_slices(const stream::ReadReply& read, core::Offset own_from,
                                       std::vector<core::Bytes>& records) {
  core::Offset next = read.start;
  for (const stream::BatchSlice& slice : read.slices) {
    auto batches = whole_batches(slice);
    if (!batches && records.empty()) return tl::unexpected<core::Error>(batches.error());
    if (!batches) break;
    records.push_back(slice.first >= own_from ? std::move(*batches) : as_inherited(*batches));
    next = slice.end;
  }
  return next;
}

std::size_t size_of(const std::vector<core::Bytes>& records) {
  std::size_t bytes = 0;
  for (const core::Bytes& batches : records) bytes += batches.size();
  return bytes;
}

/// Leaves the batches that fit: a client may cut its connection when an answer is larger than it
/// said. `is_first`: one of them stays in any case, else nobody would ever get it. Returns where
/// the first one that had to go begins; none if all fit.
std::optional<core::Offset> fit(std::vector<core::Bytes>& records, std::size_t room,
                                bool is_first) {
  if (size_of(records) <= room) return std::nullopt;
  std::size_t bytes = 0;
  for (std::size_t i = 0; i < records.size(); ++i) {
    const std::string_view all = records[i].view();
    std::size_t at = 0;
    while (at < all.size()) {
      const auto header = stream::peek_batch(all.substr(at));
      if (!header) return std::nullopt;  // They were walked before.
      if (bytes + header->size > room && !(is_first && bytes == 0)) {
        records[i] = records[i].slice(0, at);
        records.resize(at > 0 ? i + 1 : i);
        return header->base;
      }
      bytes += header->size;
      at += header->size;
    }
  }
  return std::nullopt;
}

/// Replaces the result of a read by FENCED_LEADER_EPOCH if the client's epoch is stale. `view` must
/// be taken after the read, which may have waited for a transfer.
void fence_if_stale(const stream::View& view, const std::string& topic, std::int32_t leader_epoch,
                    Fetched& fetched) {
  if (fetched.error != ErrorCode::none && fetched.error != ErrorCode::offset_out_of_range) return;
  const stream::StreamRow* row = stream::partition_of(view, topic, fetched.index).row;
  if (row == nullptr || !is_stale_leader_epoch(*row, leader_epoch)) return;
  Fetched fenced;
  fenced.index = fetched.index;
  fenced.error = ErrorCode::fenced_leader_epoch;
  const kafka::Leader leader = serving_leader(view, *row);
  if (leader.id >= 0) fenced.leader = leader;
  fetched = std::move(fenced);
}

// kafka-go rewinds to offset 1 if a lone gap batch arrives before the fetch's wait time is over.
// The margin covers its rounding of that time.
constexpr std::chrono::milliseconds kGapWaitMargin{5};

/// Returns the size of the gap batches in a response. They do not count toward the minimum size.
std::size_t gap_bytes_in(const kafka::FetchAnswer& answer) {
  std::size_t bytes = 0;
  for (const auto& topic : answer.topics) {
    for (const Fetched& one : topic.partitions) {
      if (stream::starts_with_gap(one.records)) bytes += size_of(one.records);
    }
  }
  return bytes;
}

}  // namespace

ports::Task<Fetched> FetchService::fetch_one(Engine::Confirmation confirmed, std::string topic,
                                             kafka::FetchRequest::Partition wanted,
                                             std::size_t room, bool is_first, bool is_committed) {
  Fetched told;
  told.index = wanted.index;
  const stream::ViewPtr now = engine_.view();
  const stream::Partition partition = stream::partition_of(*now, topic, wanted.index);
  if (partition.row == nullptr) {
    told.error = ErrorCode::unknown_topic_or_partition;
    co_return told;
  }
  if (partition.row->transfer) co_await waits_.await_transfer(partition.id);
  stream::ReadRequest request;
  request.name = partition.row->name;
  request.from = stream::ReadStart::offset;
  request.offset = static_cast<core::Offset>(std::max<std::int64_t>(wanted.offset, 0));
  const std::size_t most =
      std::min(room, static_cast<std::size_t>(std::max<std::int32_t>(wanted.max_bytes, 1)));
  request.max_bytes = most;
  request.at_ms = engine_.timers().wall_now();
  const auto fail = [&](const core::Error& error) {
    const bool is_damage = error.code == core::Errc::corrupt;
    told.error = is_damage ? ErrorCode::corrupt_message : kafka_error(error);
    told.leader = other_leader(*engine_.view(), engine_.life().node, topic, wanted.index);
    if (is_damage) note_damage(partition.row->name, wanted.offset, error);
  };
  core::Offset decided = 0;
  if (is_committed) {
    const auto end = co_await engine_.transactions().decided_end(request.name);
    if (!end) {
      fail(end.error());
      co_return told;
    }
    decided = *end;
  }
  auto read = co_await engine_.read_with(confirmed, std::move(request));
  if (!read) {
    fail(read.error());
    co_return told;
  }
  // Key compaction may have removed records before `decided` because of records after it.
  if (is_committed && read->status == stream::ReadStatus::ok && decided < read->facts.tail &&
      read->facts.revision != stream::cleaner_row(*partition.row).revision) {
    co_return co_await fetch_one(confirmed, std::move(topic), wanted, room, is_first, is_committed);
  }
  told.high_watermark = static_cast<std::int64_t>(read->facts.tail);
  told.log_start = static_cast<std::int64_t>(read->facts.start);
  switch (read->status) {
    case stream::ReadStatus::ok: break;
    case stream::ReadStatus::lost:  // OFFSET_OUT_OF_RANGE would reset consumers past intact
                                    // records.
      fail({core::Errc::corrupt,
            "the records were abandoned; continue at offset " + std::to_string(read->next)});
      break;
    case stream::ReadStatus::trimmed:
    case stream::ReadStatus::beyond_tail: told.error = ErrorCode::offset_out_of_range; break;
    case stream::ReadStatus::not_found:
    case stream::ReadStatus::deleted: told.error = ErrorCode::unknown_topic_or_partition; break;
  }
  if (wanted.offset < 0) told.error = ErrorCode::offset_out_of_range;
  if (told.error != ErrorCode::none) co_return told;
  const auto inherited = stream::inherited_until(*now, *partition.row, read->start);
  if (is_committed) {
    told.decided_end = static_cast<std::int64_t>(std::min(decided, read->facts.tail));
    // What was open at a fork point never ends: an answer that went on behind it would have the
    // producer's next marker there, or no end of it, stand for what came before.
    durable::cut_reply(*read, std::min(decided, inherited.value_or(decided)));
  }
  const core::Offset own_from = partition.row->fork ? partition.row->fork->offset : 0;
  const auto taken = take_slices(*read, own_from, told.records);
  if (!taken) {
    fail({core::Errc::corrupt, taken.error().context});
    co_return told;
  }
  stream::drop_gaps(told.records);
  // A fork point or a failed read ended the reply in a gap. Some clients advance only by records.
  const auto end = static_cast<std::int64_t>(*taken);
  if (stream::starts_with_gap(told.records) && end > wanted.offset &&
      end < (is_committed ? told.decided_end : told.high_watermark)) {
    wanted.offset = end;
    co_return co_await fetch_one(confirmed, std::move(topic), wanted, room, is_first, is_committed);
  }
  const core::Offset next = fit(told.records, most, is_first).value_or(*taken);
  if (!is_committed) co_return told;
  const core::Offset last = inherited.value_or(read->facts.tail);
  OutcomeReader::Run run{read->facts.id, partition.row->name, told.records, next,
                         last,           read->facts.revision};
  co_await tell_aborted(std::move(run), told);
  co_return told;
}

/// Which of the records of a fetch its reader is to leave out.
ports::Task<void> FetchService::tell_aborted(OutcomeReader::Run run, Fetched& told) {
  const auto aborted = co_await outcomes_.aborted_in(std::move(run));
  if (!aborted) {
    told.records.clear();
    const bool is_damage = aborted.error().code == core::Errc::corrupt;
    told.error = is_damage ? ErrorCode::corrupt_message : kafka_error(aborted.error());
    co_return;
  }
  told.aborted.emplace();
  for (const stream::AbortedRecords& one : *aborted) {
    told.aborted->push_back({one.producer, static_cast<std::int64_t>(one.first)});
  }
}

/// A consumer hears of damage by a code alone; the log has the place and the reason, once for each.
void FetchService::note_damage(const std::string& stream, std::int64_t offset,
                               const core::Error& error) {
  constexpr std::size_t kMostNoted = 1'000;
  if (damage_.size() >= kMostNoted) damage_.clear();
  if (!damage_.emplace(stream, offset).second) return;
  engine_.log("consumers cannot read " + stream + " from offset " + std::to_string(offset) +
              " onward: " + error.context);
}

/// Everything that is there now; how many bytes. `must_answer`: waiting would not help.
ports::Task<std::size_t> FetchService::fetch_all(const kafka::FetchRequest& request,
                                                 kafka::FetchAnswer& answer, bool& must_answer) {
  const std::size_t most =
      std::min(max_fetch_, static_cast<std::size_t>(std::max<std::int32_t>(request.max_bytes, 1)));
  std::size_t bytes = 0;
  const Engine::Confirmation confirmed = co_await engine_.confirm_ownership();
  answer.topics.clear();
  for (const auto& topic : request.topics) {
    auto& told = answer.topics.emplace_back();
    told.id = topic.id;
    told.name = topic.name;
    if (topic.id.is_known()) {
      const auto name = stream::topic_with_id(*engine_.view(), {topic.id.high, topic.id.low});
      told.name = name.value_or("");
    }
    for (const auto& wanted : topic.partitions) {
      Fetched one;
      one.index = wanted.index;
      if (told.name.empty() && topic.id.is_known()) {
        one.error = ErrorCode::unknown_topic_id;
      } else {
        // What does not fit any more says at least where its end is; the first one always fits.
        const std::size_t room = most > bytes ? most - bytes : 0;
        one = co_await fetch_one(confirmed, told.name, wanted, std::max<std::size_t>(room, 1),
                                 bytes == 0, request.is_committed);
        fence_if_stale(*engine_.view(), told.name, wanted.current_epoch, one);
      }
      bytes += size_of(one.records);
      must_answer = must_answer || one.error != ErrorCode::none;
      told.partitions.push_back(std::move(one));
    }
  }
  co_return bytes;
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

ports::Task<kafka::FetchAnswer> FetchService::fetch(kafka::FetchRequest request) {
  ports::Timers& timers = engine_.timers();
  const core::Time wait_end =
      timers.now() + std::chrono::milliseconds(std::max<std::int32_t>(request.max_wait_ms, 0));
  kafka::FetchAnswer answer;
  for (;;) {
    bool must_answer = waits_.is_ending();
    const std::size_t all_bytes = co_await fetch_all(request, answer, must_answer);
    const std::size_t bytes = all_bytes - gap_bytes_in(answer);
    const core::Time deadline = bytes < all_bytes ? wait_end + kGapWaitMargin : wait_end;
    const bool is_enough = bytes > 0 && bytes >= static_cast<std::size_t>(
                                                     std::max<std::int32_t>(request.min_bytes, 0));
    if (must_answer || is_enough || timers.now() >= deadline || request.min_bytes <= 0) break;
    Waiter waiter(engine_.executor());
    for (const auto& topic : answer.topics) {
      for (const auto& one : topic.partitions) {
        const stream::ViewPtr now = engine_.view();
        const stream::Partition partition = stream::partition_of(*now, topic.name, one.index);
        if (partition.row == nullptr) continue;
        const auto seen = static_cast<core::Offset>(std::max<std::int64_t>(one.high_watermark, 0));
        engine_.follow(partition.row->name, waiter.add(seen));
      }
    }
    while (!waiter.has_news && !waits_.is_ending() && timers.now() < deadline) {
      co_await ports::first_of(waiter.news.wait(), waits_.until_end(),
                               timers.sleep_until(deadline));
    }
  }
  add_leaders(answer);
  co_return answer;
}

}  // namespace drivers
