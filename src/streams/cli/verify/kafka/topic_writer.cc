#include "streams/cli/verify/kafka/topic_writer.h"

#include <fmt/format.h>

#include "base/cli/client/client_loop.h"
#include "streams/protocol/kafka/client/batch.h"

namespace app::verify {
namespace {

constexpr std::uint64_t kMostBatches = 4;  // Of one transaction.
constexpr unsigned kAbortedPercent = 25;
constexpr unsigned kRepeatedPercent = 10;

}  // namespace

TopicWriter::TopicWriter(TopicRun& run, TopicClient client, std::uint32_t number)
    : run_(run), client_(std::move(client)), name_(fmt::format("w{}", number)), random_(number) {
  if (number % 2 == 1) producer_.transactional_id = run.testimony.topic + "-" + name_;
}

ports::Task<core::Result<void>> TopicWriter::write() {
  CO_TRY_VOID(co_await begin_epoch());
  for (std::uint64_t round = 0; !run_.writing_ends; ++round) {
    if (has_transactions()) {
      CO_TRY_VOID(co_await write_transaction(std::to_string(round)));
    } else {
      CO_TRY_VOID(co_await write_batch(draw_partition(), std::string(kNoTransaction)));
    }
  }
  run_.note("done " + name_);
  co_return core::Result<void>{};
}

ports::Task<core::Result<void>> TopicWriter::begin_epoch() {
  CO_TRY(producer_, co_await client_.new_producer(producer_.transactional_id));
  sequences_.clear();
  co_return core::Result<void>{};
}

ports::Task<core::Result<void>> TopicWriter::write_transaction(std::string transaction) {
  const std::uint64_t unanswered = client_.unanswered();
  for (std::uint64_t left = 1 + random_.below(kMostBatches); left > 0; --left) {
    const std::int32_t partition = draw_partition();
    CO_TRY_VOID(co_await client_.add_partition(producer_, partition));
    CO_TRY_VOID(co_await write_batch(partition, transaction));
  }
  const bool commits = !random_.chance(kAbortedPercent);
  CO_TRY_VOID(co_await client_.end_transaction(producer_, commits));
  run_.note(fmt::format("{} {} {}", commits ? "committed" : "aborted", name_, transaction));
  // Requests do not say of which transaction they are: one that is still on its way would end the
  // next one, with any server. It cannot in a new epoch.
  if (client_.unanswered() != unanswered) CO_TRY_VOID(co_await begin_epoch());
  co_return core::Result<void>{};
}

ports::Task<core::Result<void>> TopicWriter::write_batch(std::int32_t partition,
                                                         std::string transaction) {
  const VerifyOptions& options = run_.options;
  if (++run_.batches == options.requests) run_.writing_ends = true;
  std::vector<TopicRecord> records;
  for (std::uint64_t left = 1 + random_.below(options.batch); left > 0; --left) {
    records.push_back({partition, -1, name_, records_++, transaction});
  }
  const std::string batch = frame(records, sequences_[partition]);
  sequences_[partition] += static_cast<std::int32_t>(records.size());
  const std::string& id = producer_.transactional_id;
  CO_TRY(std::int64_t offset, co_await client_.produce(id, partition, batch));
  for (TopicRecord& record : records) {
    if (offset >= 0) record.offset = offset++;
    run_.note(line_of("acknowledged", record));
  }
  if (options.rate > 0) co_await pause_for(core::Time(std::chrono::seconds(1)) / options.rate);
  // As if the answer had been lost.
  if (random_.chance(kRepeatedPercent)) CO_TRY_VOID(co_await client_.produce(id, partition, batch));
  co_return core::Result<void>{};
}

std::string TopicWriter::frame(const std::vector<TopicRecord>& records,
                               std::int32_t sequence) const {
  std::vector<std::string> texts;
  for (const TopicRecord& record : records) {
    texts.push_back(fmt::format("{:{}}", value_of(record), run_.options.size));
  }
  std::vector<kafka::KeyedValue> values;
  for (const std::string& text : texts) values.push_back({std::nullopt, text});
  return kafka::frame_records(values, {producer_.id, producer_.epoch, sequence, has_transactions()},
                              wall_now());
}

std::int32_t TopicWriter::draw_partition() {
  return static_cast<std::int32_t>(random_.below(run_.options.streams));
}

}  // namespace app::verify
