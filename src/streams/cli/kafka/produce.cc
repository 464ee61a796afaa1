#include <fmt/format.h>
#include <unistd.h>

#include <cerrno>
#include <chrono>
#include <cstring>
#include <map>

#include "base/cli/client/client_flags.h"
#include "base/cli/client/client_loop.h"
#include "base/cli/tell.h"
#include "streams/cli/kafka/kafka_flags.h"
#include "streams/cli/kafka/produce_input.h"
#include "streams/cli/stream_commands.h"
#include "streams/protocol/kafka/client/batch.h"
#include "streams/protocol/kafka/client/records.h"

namespace app {
namespace {

using kafka::ErrorCode;

constexpr std::chrono::minutes kMostAway(10);  // Nodes, before it gives up.

struct ProduceWish {
  KafkaServers servers;
  std::string topic;
  ProduceOptions options;
};

/// Sends one batch after the other, each until it is acknowledged or refused. Batches are numbered,
/// so that one whose answer was lost can be sent again and is there once.
class LineProducer {
 public:
  LineProducer(ports::asio::any_io_executor executor, ProduceWish wish)
      : wish_(std::move(wish)), client_(executor, wish_.servers) {}

  ports::Task<int> run() {
    const auto done = co_await produce_lines();
    if (done || records_ > 0) {
      tell("{}: produced {} records\n", wish_.topic, records_);
    }
    if (!done) co_return complain_about("produce", wish_.topic, done.error());
    co_return kDone;
  }

 private:
  ports::Task<core::Result<void>> begin() {
    CO_TRY(metadata_, co_await client_.topic(wish_.topic));
    auto& options = wish_.options;
    options.partitions = static_cast<std::int32_t>(metadata_.topics.front().partitions.size());
    if (options.partition >= options.partitions) {
      co_return core::fail(core::Errc::invalid,
                           fmt::format("invalid --partition: the topic has partitions 0 to {}",
                                       options.partitions - 1));
    }
    const kafka::Question question = kafka::ask_producer_id({});
    Patience patience;
    for (;;) {
      CO_TRY(const std::string body, co_await client_.ask_any(question));
      CO_TRY(const auto answer, kafka::hear_producer_id(body));
      producer_ = {answer.id, answer.epoch, 0};
      if (answer.error == ErrorCode::none) co_return core::Result<void>{};
      if (!kafka::may_pass(answer.error) || !co_await patience.wait()) {
        co_return std::unexpected<core::Error>(kafka::refusal(answer.error));
      }
    }
  }

  ports::Task<core::Result<void>> produce_lines() {
    CO_TRY_VOID(co_await begin());
    ProduceInput input(wish_.options);
    char block[1 << 16];
    for (bool more = true; more;) {
      // Blocking is fine: until there is a line there is nothing to do.
      const ssize_t got = ::read(STDIN_FILENO, block, sizeof block);
      if (got < 0 && errno == EINTR) continue;
      if (got < 0) {
        co_return core::fail(core::Errc::invalid, fmt::format("stdin: {}", std::strerror(errno)));
      }
      more = got > 0;
      const auto batches =
          more ? input.feed({block, static_cast<std::size_t>(got)}) : input.finish();
      for (const ProduceBatch& batch : batches) CO_TRY_VOID(co_await send(batch));
      CO_TRY_VOID(input.error());
    }
    co_return core::Result<void>{};
  }

  std::string framed(const ProduceBatch& batch) {
    std::vector<kafka::KeyedValue> records;
    for (const auto& record : batch.records) {
      auto& one = records.emplace_back();
      if (wish_.options.has_keys) one.key = record.key;
      one.value = record.value;
    }
    producer_.sequence = sequences_[batch.partition];
    return kafka::frame_records(records, producer_, wall_now());
  }

  ports::Task<core::Result<void>> send(const ProduceBatch& batch) {
    const std::string bytes = framed(batch);
    Patience patience(kMostAway);
    for (;;) {
      const auto sent = co_await try_once(batch.partition, bytes);
      if (sent) break;
      if (!may_pass(sent.error()) || !co_await patience.wait()) co_return sent;
      // Perhaps another node leads it by now.
      auto metadata = co_await client_.topic(wish_.topic);
      if (metadata) metadata_ = std::move(*metadata);
    }
    const auto count = static_cast<std::int32_t>(batch.records.size());
    sequences_[batch.partition] += count;
    records_ += batch.records.size();
    co_return core::Result<void>{};
  }

  ports::Task<core::Result<void>> try_once(std::int32_t partition, const std::string& bytes) {
    CO_TRY(const kafka::Broker leader, KafkaClient::leader_of(metadata_, partition));
    CO_TRY(const std::string body,
           co_await client_.ask(leader, kafka::ask_produce(wish_.topic, partition, bytes)));
    CO_TRY(const auto answer, kafka::hear_produce(body));
    const bool is_there =
        answer.error == ErrorCode::none || answer.error == ErrorCode::duplicate_sequence;
    if (is_there) co_return core::Result<void>{};
    co_return std::unexpected<core::Error>(kafka::refusal(answer.error, answer.message));
  }

  ProduceWish wish_;
  KafkaClient client_;
  kafka::MetadataAnswer metadata_;
  kafka::ProducerPlace producer_;
  std::map<std::int32_t, std::int32_t> sequences_;  // The next one of each partition.
  std::uint64_t records_ = 0;
};

ports::Task<int> run_produce(ports::asio::any_io_executor executor, ProduceWish wish) {
  LineProducer producer(executor, std::move(wish));
  co_return co_await producer.run();
}

core::Result<ProduceWish> produce_wish(const Invocation& invocation) {
  const Flags& flags = invocation.flags;
  ProduceWish wish;
  TRY_VOID(keep_stdin(flags));
  TRY(wish.servers, kafka_servers(flags));
  wish.topic = invocation.arguments.front();
  TRY(wish.options.has_keys, flags.on("keys"));
  if (flags.is_set("partition")) {
    TRY(const std::uint64_t partition, flags.count("partition", 0, 1'000'000));
    wish.options.partition = static_cast<std::int32_t>(partition);
  }
  return wish;
}

int produce(const Invocation& invocation) {
  const auto wish = produce_wish(invocation);
  if (!wish) return complain("produce", wish.error());
  return run_client([&](auto executor) { return run_produce(executor, *wish); });
}

}  // namespace

CommandSpec produce_command() {
  return CommandSpec{
      .path = "produce",
      .summary = "Write lines from stdin to a Kafka topic",
      .arguments = {"TOPIC"},
      .flags = with_kafka({
          {"keys", "", "", "Read each line as a key, a tab and a value"},
          {"partition", "N", "",
           "Partition to write to (default: by key hash as in the Java client, or round-robin "
           "without keys)"},
      }),
      .examples =
          "  # Write one record\n"
          "  echo hello | clouduler produce orders\n"
          "  # Write a record with the key eu\n"
          "  printf 'eu\\t{\"n\":1}\\n' | clouduler produce orders --keys\n",
      .run = produce,
      .details =
          "Each line, without its newline, is one record. The command is an idempotent producer: "
          "it retries for up to ten minutes without writing duplicates."};
}

}  // namespace app
