#include "tests/streams/sim/cleaner/partition_reader.h"

#include <algorithm>
#include <set>

#include "streams/protocol/http/read.h"

namespace sim {
namespace {

using HttpRead = core::Result<stream::ReadReply>;

ErrorCode error_of_http_read(const HttpRead& read) {
  if (read) return ErrorCode::none;
  return read.error().code == core::Errc::corrupt ? ErrorCode::corrupt_message
                                                  : ErrorCode::not_leader_or_follower;
}

/// A gap batch is the whole response, and reaches the last stable offset.
void check_gap(const kafka::FetchAnswer::Partition& fetched, const stream::BatchHeader& gap) {
  EXPECT_TRUE(fetched.records.size() == 1 && fetched.records[0].size() == gap.size) << gap.base;
  EXPECT_GE(static_cast<std::int64_t>(gap.end), fetched.decided_end);
}

/// Filters a response by its list of aborted transactions, as Kafka's consumer does.
void consume(const kafka::FetchAnswer::Partition& fetched, tests::CommittedRead& read) {
  const auto aborted = fetched.aborted.value_or(std::vector<kafka::AbortedTransaction>());
  auto next = aborted.begin();
  std::set<std::int64_t> dropped;
  for (const core::Bytes& some : fetched.records) {
    for (const std::string_view batch : tests::split_batches(some.view())) {
      const stream::BatchHeader header = stream::peek_batch(batch).value();
      if (header.records == 0) check_gap(fetched, header);
      for (; next != aborted.end() && std::cmp_less(next->first, header.end); ++next) {
        dropped.insert(next->producer);
      }
      if (const auto marker = stream::read_marker(batch)) {
        if (!marker->commits) dropped.erase(marker->producer);
      } else if (!stream::is_transactional(batch) || !dropped.contains(header.producer)) {
        for (tests::KeyedRecord& record : tests::records_in(batch)) {
          if (record.offset >= read.end) read.records.push_back(std::move(record));
        }
      }
      read.end = std::max(read.end, header.end);
    }
  }
}

/// Returns the offsets of the records that it added.
std::vector<core::Offset> consume(const stream::ReadReply& reply, tests::CommittedRead& read) {
  std::vector<core::Offset> offsets;
  for (const stream::BatchSlice& slice : reply.slices) {
    for (const std::string_view batch : tests::split_batches(slice.batches.view())) {
      for (tests::KeyedRecord& record : tests::records_in(batch)) {
        if (record.offset < slice.first || record.offset >= slice.end) continue;
        offsets.push_back(record.offset);
        read.records.push_back(std::move(record));
      }
    }
  }
  read.end = reply.next;
  return offsets;
}

std::uint32_t draw_read_bytes(core::Random& random) {
  return 1U << (random.chance(50) ? 20 : 8 + random.below(6));
}

}  // namespace

ports::Task<std::optional<tests::CommittedRead>> PartitionReader::fetch(core::Offset start) {
  tests::CommittedRead read{.start = start, .end = start};
  const std::uint32_t max_bytes = draw_read_bytes(cluster_.world().random());
  for (;;) {
    const core::Offset position = read.end;
    kafka::FetchRequest request = fetch_of(topic_, static_cast<std::int64_t>(position), true);
    request.topics[0].partitions[0].max_bytes = static_cast<std::int32_t>(max_bytes);
    const auto ask = [request](KafkaFront& at) { return at.service.reader.fetch(request); };
    const auto answer =
        co_await cluster_.kafka().insist<kafka::FetchAnswer>(leader_, ask, kPartitionError);
    const kafka::FetchAnswer::Partition& fetched = answer.topics.at(0).partitions.at(0);
    if (fetched.error != ErrorCode::none) {
      EXPECT_EQ(kafka::name_of(fetched.error), kafka::name_of(ErrorCode::offset_out_of_range));
      co_return std::nullopt;
    }
    consume(fetched, read);
    const auto stable = fetched.decided_end < 0 ? fetched.high_watermark : fetched.decided_end;
    if (std::cmp_greater_equal(read.end, stable)) co_return read;
    if (read.end > position) continue;
    ADD_FAILURE() << topic_ << ": a fetch at " << position << " does not advance";
    co_return std::nullopt;
  }
}

ports::Task<std::optional<tests::CommittedRead>> PartitionReader::get(core::Offset start) {
  tests::CommittedRead read{.start = start, .end = start};
  stream::ReadRequest request;
  request.name = topic_ + "/0";
  request.from = stream::ReadStart::offset;
  request.max_bytes = draw_read_bytes(cluster_.world().random());
  for (;;) {
    request.offset = read.end;
    const auto ask = [request](KafkaFront& at) { return at.committed.read(request); };
    const HttpRead reply =
        co_await cluster_.kafka().insist<HttpRead>(leader_, ask, error_of_http_read);
    EXPECT_TRUE(reply) << reply.error().context;
    if (!reply || reply->status != stream::ReadStatus::ok) co_return std::nullopt;
    check_etag(*reply, consume(*reply, read));
    if (reply->up_to_date()) co_return read;
    if (read.end > request.offset) continue;
    ADD_FAILURE() << topic_ << ": an HTTP read at " << request.offset << " does not advance";
    co_return std::nullopt;
  }
}

void PartitionReader::check_etag(const stream::ReadReply& reply, const Offsets& offsets) {
  const core::HttpResponse head = durable::begin_read({}, reply, http::Coding::identity);
  const std::string etag(head.headers.value_of("ETag"));
  EXPECT_EQ(by_etag_.emplace(etag, offsets).first->second, offsets) << topic_ << ", ETag " << etag;
  const auto range = std::pair(reply.start, reply.next);
  if (by_range_.emplace(range, offsets).first->second != offsets) {
    cluster_.kafka().note("a changed ETag");
  }
}

ports::Task<std::int64_t> PartitionReader::offset_at(core::WallMs time) {
  kafka::ListOffsetsRequest request;
  request.topics.push_back({topic_, {{0, -1, time}}});
  const auto ask = [request](KafkaFront& at) { return at.service.offsets.list_offsets(request); };
  const auto answer =
      co_await cluster_.kafka().insist<kafka::ListOffsetsAnswer>(leader_, ask, kPartitionError);
  EXPECT_EQ(kafka::name_of(kPartitionError(answer)), kafka::name_of(ErrorCode::none));
  co_return answer.topics.at(0).partitions.at(0).offset;
}

}  // namespace sim
