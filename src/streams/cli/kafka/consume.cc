#include <fmt/format.h>

#include <algorithm>
#include <map>

#include "base/cli/client/client_flags.h"
#include "base/cli/client/client_loop.h"
#include "base/cli/tell.h"
#include "streams/cli/kafka/kafka_flags.h"
#include "streams/cli/kafka/places.h"
#include "streams/cli/kafka/record_printer.h"
#include "streams/cli/stream_commands.h"
#include "streams/protocol/kafka/client/records.h"

namespace app {
namespace {

using kafka::ErrorCode;

constexpr std::int32_t kWaitMs = 500;  // For records, of all nodes that lead partitions together.
constexpr std::int32_t kPartitionBytes = 1 << 20;
constexpr std::int32_t kAnswerBytes = 16 << 20;
constexpr std::chrono::minutes kLongestOutage(10);  // Nodes, before it gives up.

struct ConsumeWish {
  KafkaServers servers;
  std::string topic;
  std::optional<std::int32_t> partition;
  Place from;
  bool until_end = false;  // As it was at the beginning.
  PrintOptions print;
};

/// Where it is in a partition.
struct Position {
  std::int64_t next = 0;
  std::int64_t stop = std::numeric_limits<std::int64_t>::max();
};

/// Follows the partitions of a topic by itself, without a group: to share partitions and to
/// remember positions is the business of programs, and nothing here would do it better than they.
class TopicFollower {
 public:
  TopicFollower(ports::asio::any_io_executor executor, ConsumeWish wish)
      : wish_(std::move(wish)), client_(executor, wish_.servers), printer_(wish_.print) {}

  ports::Task<int> run() {
    auto done = co_await begin();
    while (done && !is_done()) {
      done = co_await look_once();
      if (!done && may_pass(done.error())) done = co_await come_back(done.error());
    }
    if (!done && done.error().code == core::Errc::conflict && printer_.is_closed()) co_return kDone;
    if (!done) co_return complain_about("consume", wish_.topic, done.error());
    co_return kDone;
  }

 private:
  ports::Task<core::Result<void>> begin() {
    CO_TRY_VOID(co_await find_leaders());
    CO_TRY(const auto starts, co_await offsets_of(client_, wish_.topic, wish_.from));
    std::vector<std::int64_t> ends;
    if (wish_.until_end) {
      CO_TRY(ends, co_await offsets_at(client_, wish_.topic, kafka::kLatest));
    }
    for (std::size_t i = 0; i < starts.size(); ++i) {
      const auto index = static_cast<std::int32_t>(i);
      if (wish_.partition && *wish_.partition != index) continue;
      Position& position = positions_[index];
      position.next = starts[i];
      if (i < ends.size()) position.stop = ends[i];
    }
    if (!positions_.empty()) co_return core::Result<void>{};
    co_return core::fail(
        core::Errc::not_found,
        fmt::format("invalid --partition: the topic has partitions 0 to {}", starts.size() - 1));
  }

  ports::Task<core::Result<void>> find_leaders() {
    CO_TRY(metadata_, co_await client_.topic(wish_.topic));
    co_return core::Result<void>{};
  }

  /// After a failure that may pass: a node that is started again, or whose partitions go to another
  /// one, is gone for a while. Positions stay as they are.
  ports::Task<core::Result<void>> come_back(core::Error why) {
    fmt::print(stderr, "{}: {}; retrying\n", wish_.topic, why.context);
    Patience patience(kLongestOutage);
    while (co_await patience.wait()) {
      auto found = co_await find_leaders();
      if (found) found = co_await look_once();
      if (found || !may_pass(found.error())) co_return found;
      why = found.error();
    }
    co_return std::unexpected<core::Error>(std::move(why));
  }

  bool is_done() {
    std::erase_if(positions_, [](const auto& one) { return one.second.next >= one.second.stop; });
    return positions_.empty() || printer_.is_full();
  }

  /// Asks each node that leads some of the partitions for what comes next.
  ports::Task<core::Result<void>> look_once() {
    std::map<std::int32_t, std::pair<kafka::Broker, kafka::FetchRequest>> questions;
    for (const auto& [partition, position] : positions_) {
      CO_TRY(const kafka::Broker leader, KafkaClient::leader_of(metadata_, partition));
      auto& [broker, request] = questions[leader.id];
      broker = leader;
      if (request.topics.empty()) request.topics.push_back({wish_.topic, {}, {}});
      request.topics.front().partitions.push_back({partition, -1, position.next, kPartitionBytes});
    }
    ++round_;
    for (auto& [id, question] : questions) {
      auto& [broker, request] = question;
      request.max_wait_ms = kWaitMs / static_cast<std::int32_t>(questions.size());
      request.min_bytes = 1;
      request.max_bytes = kAnswerBytes;
      // Each has its turn to be the first, which gets the most.
      auto& partitions = request.topics.front().partitions;
      std::rotate(partitions.begin(),
                  partitions.begin() + static_cast<std::ptrdiff_t>(round_ % partitions.size()),
                  partitions.end());
      CO_TRY(const std::string body, co_await client_.ask(broker, kafka::ask_fetch(request)));
      CO_TRY(const auto fetched, kafka::hear_fetch(body));
      for (const kafka::Fetched& one : fetched) CO_TRY_VOID(take(one));
    }
    co_return core::Result<void>{};
  }

  core::Result<void> take(const kafka::Fetched& fetched) {
    const auto found = positions_.find(fetched.partition);
    if (found == positions_.end()) return {};
    Position& position = found->second;
    if (fetched.error == ErrorCode::offset_out_of_range && fetched.log_start > position.next) {
      tell("{}/{}: the records at offset {} were deleted; skipping to offset {}\n", wish_.topic,
           fetched.partition, position.next, fetched.log_start);
      position.next = fetched.log_start;
      return {};
    }
    if (fetched.error != ErrorCode::none) {
      core::Error why = kafka::refusal(fetched.error);
      why.context = fmt::format("partition {} at offset {}: {}", fetched.partition, position.next,
                                why.context);
      return std::unexpected<core::Error>(std::move(why));
    }
    return printer_.print_batches(fetched.partition, fetched.records, position.stop, position.next);
  }

  ConsumeWish wish_;
  KafkaClient client_;
  RecordPrinter printer_;
  kafka::MetadataAnswer metadata_;
  std::map<std::int32_t, Position> positions_;
  std::size_t round_ = 0;
};

ports::Task<int> run_consume(ports::asio::any_io_executor executor, ConsumeWish wish) {
  TopicFollower follower(executor, std::move(wish));
  co_return co_await follower.run();
}

core::Result<ConsumeWish> consume_wish(const Invocation& invocation) {
  const Flags& flags = invocation.flags;
  ConsumeWish wish;
  TRY(wish.servers, kafka_servers(flags));
  wish.topic = invocation.arguments.front();
  if (flags.is_set("partition")) {
    TRY(const std::uint64_t partition, flags.count("partition", 0, 1'000'000));
    wish.partition = static_cast<std::int32_t>(partition);
  }
  TRY(const bool from_beginning, flags.on("from-beginning"));
  if (from_beginning) {
    for (const char* other : {"offset", "ago"}) TRY_VOID(flags.either("from-beginning", other));
    wish.from = Place{kafka::kEarliest};
  } else {
    TRY(wish.from, place_of(flags, "offset"));
  }
  TRY(wish.until_end, flags.on("until-end"));
  TRY(wish.print.keys, flags.on("keys"));
  TRY(wish.print.json, flags.on("json"));
  if (flags.is_set("count")) {
    TRY(wish.print.most, flags.count("count", 1, std::numeric_limits<std::uint64_t>::max()));
  }
  return wish;
}

int consume(const Invocation& invocation) {
  const auto wish = consume_wish(invocation);
  if (!wish) return complain("consume", wish.error());
  return run_client([&](auto executor) { return run_consume(executor, *wish); });
}

}  // namespace

CommandSpec consume_command() {
  return CommandSpec{
      .path = "consume",
      .summary = "Print the records of a Kafka topic as they arrive",
      .arguments = {"TOPIC"},
      .flags = with_kafka({
          {"offset", "PLACE", "latest",
           "Position to start from: earliest, latest or a numeric offset"},
          without_variable(
              {"from-beginning", "", "", "Start with the oldest record, like --offset earliest"}),
          {"ago", "DURATION", "",
           "Start with the records produced this long ago, such as 10m, instead of --offset"},
          {"partition", "N", "", "Read only this partition (default: all partitions)"},
          {"until-end", "", "",
           "Stop at the end offsets that the topic had when the command started"},
          {"count", "N", "", "Stop after this many records"},
          {"keys", "", "", "Print each record as its key, a tab and its value"},
          {"json", "", "",
           "Print each record as JSON, with partition, offset, time, key, value and headers"},
      }),
      .examples =
          "  # Print all existing records with their keys, then exit\n"
          "  clouduler consume orders --from-beginning --until-end --keys\n"
          "  # Follow the topic, starting ten minutes ago\n"
          "  clouduler consume orders --ago 10m\n",
      .run = consume,
      .details =
          "The command prints one value per line. It joins no consumer group and commits no "
          "offsets. If a node becomes unavailable, the command retries for up to ten minutes."};
}

}  // namespace app
