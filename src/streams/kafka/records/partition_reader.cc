#include "streams/kafka/records/partition_reader.h"

#include <algorithm>
#include <utility>

#include "streams/kafka/kafka_errors.h"
#include "streams/kafka/leader_epochs.h"
#include "streams/kafka/partition_leaders.h"
#include "streams/model/cleaner/cleaner_rules.h"
#include "streams/model/fork_parts.h"
#include "streams/model/record/cut_batch.h"
#include "streams/model/record/gap_batch.h"
#include "streams/model/record/record_batch.h"
#include "streams/model/state/participation.h"
#include "streams/protocol/http/read.h"

namespace drivers {

using kafka::ErrorCode;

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

/// Inherited records have the parent's epochs, which may be higher than the fork's. Consumers treat
/// a decreasing epoch as data loss, so these records are sent with epoch 0.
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
    if (!batches && records.empty()) return std::unexpected<core::Error>(batches.error());
    if (!batches) break;
    records.push_back(slice.first >= own_from ? std::move(*batches) : as_inherited(*batches));
    next = slice.end;
  }
  return next;
}

/// Leaves the batches that fit: a client may cut its connection when an answer is larger than it
/// said. `is_first`: one of them stays in any case, else nobody would ever get it. Returns where
/// the first one that had to go begins; none if all fit.
std::optional<core::Offset> fit(std::vector<core::Bytes>& records, std::size_t room,
                                bool is_first) {
  if (core::total_size(records) <= room) return std::nullopt;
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

ErrorCode fetch_error_of(const core::Error& error) {
  return error.code == core::Errc::corrupt ? ErrorCode::corrupt_message : kafka_error(error);
}

ErrorCode error_of_status(stream::ReadStatus status) {
  switch (status) {
    case stream::ReadStatus::ok: break;
    // OFFSET_OUT_OF_RANGE would reset consumers past intact records.
    case stream::ReadStatus::lost: return ErrorCode::corrupt_message;
    case stream::ReadStatus::trimmed:
    case stream::ReadStatus::beyond_tail: return ErrorCode::offset_out_of_range;
    case stream::ReadStatus::not_found:
    case stream::ReadStatus::deleted: return ErrorCode::unknown_topic_or_partition;
  }
  return ErrorCode::none;
}

stream::ReadRequest read_request_of(const std::string& name, std::int64_t offset, std::size_t room,
                                    core::WallMs now) {
  stream::ReadRequest request;
  request.name = name;
  request.from = stream::ReadStart::offset;
  request.offset = static_cast<core::Offset>(std::max<std::int64_t>(offset, 0));
  request.max_bytes = room;
  request.at_ms = now;
  return request;
}

}  // namespace

void limit_fetched(Fetched& fetched, std::size_t room) {
  const std::optional<core::Offset> end = fit(fetched.records, room, false);
  if (!end || !fetched.aborted) return;
  std::erase_if(*fetched.aborted, [&](const kafka::AbortedTransaction& one) {
    return fetched.records.empty() || one.first >= static_cast<std::int64_t>(*end);
  });
}

std::optional<Fetched> PartitionReader::watermarks(const stream::View& view,
                                                   const stream::Partition& partition,
                                                   const kafka::FetchRequest::Partition& wanted,
                                                   bool is_committed) {
  const stream::StreamRow& row = *partition.row;
  if (row.transfer || is_stale_leader_epoch(row, wanted.current_epoch)) return std::nullopt;
  const std::optional<core::Offset> tail = engine_.known_tail(view, partition.id, row);
  if (!tail) return std::nullopt;
  Fetched known{.index = wanted.index,
                .high_watermark = static_cast<std::int64_t>(*tail),
                .log_start = static_cast<std::int64_t>(row.start)};
  if (wanted.offset < known.log_start || wanted.offset > known.high_watermark) return std::nullopt;
  if (!is_committed) return known;
  core::Offset decided = *tail;
  if (stream::is_in_transaction(view, partition.id)) {
    decided = engine_.transactions().decided_end_of(partition.id);
    if (decided == row.start) return std::nullopt;  // Its producers may not be loaded yet.
  }
  known.decided_end = static_cast<std::int64_t>(decided);
  known.aborted.emplace();
  return known;
}

ports::Task<Fetched> PartitionReader::read(Engine::Confirmation confirmed, std::string topic,
                                           kafka::FetchRequest::Partition wanted, std::size_t room,
                                           bool is_committed) {
  Fetched fetched = co_await fetch_one(std::move(confirmed), topic, wanted, room, is_committed);
  fence_if_stale(*engine_.view(), topic, wanted.current_epoch, fetched);
  co_return fetched;
}

ports::Task<Fetched> PartitionReader::fetch_one(Engine::Confirmation confirmed, std::string topic,
                                                kafka::FetchRequest::Partition wanted,
                                                std::size_t room, bool is_committed) {
  Fetched told{.index = wanted.index};
  const stream::ViewPtr now = engine_.view();
  const stream::Partition partition = stream::partition_of(*now, topic, wanted.index);
  if (partition.row == nullptr) {
    told.error = ErrorCode::unknown_topic_or_partition;
    co_return told;
  }
  if (partition.row->transfer) co_await waits_.await_transfer(partition.id);
  stream::ReadRequest request =
      read_request_of(partition.row->name, wanted.offset, room, engine_.timers().wall_now());
  const auto fail = [&](const core::Error& error) {
    told.error = fetch_error_of(error);
    told.leader = other_leader(*engine_.view(), engine_.life().node, topic, wanted.index);
    if (error.code == core::Errc::corrupt) note_damage(partition.row->name, wanted.offset, error);
    return told;
  };
  core::Offset decided = 0;
  if (is_committed) {
    const auto end = co_await engine_.transactions().decided_end(request.name);
    if (!end) co_return fail(end.error());
    decided = *end;
  }
  auto read = co_await engine_.read_with(confirmed, std::move(request));
  if (!read) co_return fail(read.error());
  // Key compaction may have removed records before `decided` because of records after it.
  if (is_committed && read->status == stream::ReadStatus::ok && decided < read->facts.tail &&
      read->facts.revision != stream::cleaner_row(*partition.row).revision) {
    co_return co_await fetch_one(confirmed, std::move(topic), wanted, room, is_committed);
  }
  told.high_watermark = static_cast<std::int64_t>(read->facts.tail);
  told.log_start = static_cast<std::int64_t>(read->facts.start);
  told.error = error_of_status(read->status);
  if (read->status == stream::ReadStatus::lost) {
    note_damage(partition.row->name, wanted.offset,
                {core::Errc::corrupt,
                 "the records were abandoned; continue at offset " + std::to_string(read->next)});
  }
  if (wanted.offset < 0) told.error = ErrorCode::offset_out_of_range;
  if (told.error != ErrorCode::none) co_return told;
  const auto inherited = stream::inherited_until(*now, *partition.row, read->start);
  if (is_committed) {
    told.decided_end = static_cast<std::int64_t>(std::min(decided, read->facts.tail));
    // A transaction that was open at the fork point never ends. The response stops there, so that
    // the client does not apply the producer's next marker to it.
    durable::cut_reply(*read, std::min(decided, inherited.value_or(decided)));
  }
  const core::Offset own_from = partition.row->fork ? partition.row->fork->offset : 0;
  const auto taken = take_slices(*read, own_from, told.records);
  if (!taken) co_return fail({core::Errc::corrupt, taken.error().context});
  stream::drop_gaps(told.records);
  // A fork point or a failed read ended the reply in a gap. Some clients advance only by records.
  const auto end = static_cast<std::int64_t>(*taken);
  if (stream::starts_with_gap(told.records) && end > wanted.offset &&
      end < (is_committed ? told.decided_end : told.high_watermark)) {
    wanted.offset = end;
    co_return co_await fetch_one(confirmed, std::move(topic), wanted, room, is_committed);
  }
  const core::Offset next = fit(told.records, room, true).value_or(*taken);
  told.has_more =
      static_cast<std::int64_t>(next) < (is_committed ? told.decided_end : told.high_watermark);
  if (!is_committed) co_return told;
  const core::Offset last = inherited.value_or(read->facts.tail);
  OutcomeReader::Run run{read->facts.id, partition.row->name, told.records, next,
                         last,           read->facts.revision};
  co_await tell_aborted(std::move(run), told);
  co_return told;
}

/// Which of the records of a fetch its reader is to leave out.
ports::Task<void> PartitionReader::tell_aborted(OutcomeReader::Run run, Fetched& told) {
  const auto aborted = co_await outcomes_.aborted_in(std::move(run));
  if (!aborted) {
    told.records.clear();
    told.error = fetch_error_of(aborted.error());
    co_return;
  }
  told.aborted.emplace();
  for (const stream::AbortedRecords& one : *aborted) {
    told.aborted->push_back({one.producer, static_cast<std::int64_t>(one.first)});
  }
}

/// A consumer receives only an error code, so this logs the cause once for each stream and offset.
void PartitionReader::note_damage(const std::string& stream, std::int64_t offset,
                                  const core::Error& error) {
  constexpr std::size_t kMostNoted = 1'000;
  if (damage_.size() >= kMostNoted) damage_.clear();
  if (!damage_.emplace(stream, offset).second) return;
  engine_.log("consumers cannot read " + stream + " from offset " + std::to_string(offset) +
              " onward: " + error.context);
}

}  // namespace drivers
