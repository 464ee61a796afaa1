#include "streams/cli/verify/kafka/topic_run.h"

#include <fmt/format.h>

#include <boost/asio/co_spawn.hpp>
#include <list>

#include "base/cli/client/client_loop.h"
#include "base/core/check.h"
#include "streams/cli/verify/kafka/topic_client.h"
#include "streams/cli/verify/kafka/topic_writer.h"
#include "streams/verify/topic_judge.h"

namespace app::verify {
namespace {

namespace asio = ports::asio;
using Done = ports::Task<core::Result<void>>;

constexpr core::Time kLook = std::chrono::milliseconds(20);

TopicClient client_of(const asio::any_io_executor& executor, const TopicRun& run) {
  return {executor, *run.options.kafka, run.testimony.topic, run.options.patience};
}

Done note_positions(TopicRun& run, TopicClient& client, std::int32_t partitions) {
  CO_TRY(const std::vector<std::int64_t> offsets, co_await client.positions(partitions));
  for (std::size_t i = 0; i < offsets.size(); ++i) {
    run.note(fmt::format("position {} {}", i, offsets[i]));
  }
  co_return core::Result<void>{};
}

/// Reads what is committed while it is written, and keeps the group's positions.
Done follow(asio::any_io_executor executor, TopicRun& run) {
  TopicClient client = client_of(executor, run);
  const auto partitions = static_cast<std::int32_t>(run.options.streams);
  std::map<std::int32_t, std::int64_t> next;
  while (!run.writing_ends) {
    for (std::int32_t partition = 0; partition < partitions; ++partition) {
      CO_TRY(const TopicClient::Part part, co_await client.fetch(partition, next[partition]));
      for (const TopicRecord& record : part.records) run.note(line_of("seen", record));
      if (std::exchange(next[partition], part.next) == part.next) continue;
      CO_TRY_VOID(co_await client.commit(partition, part.next));
      run.note(fmt::format("position {} {}", partition, part.next));
    }
    co_await pause_for(kLook);
    CO_TRY_VOID(co_await note_positions(run, client, partitions));
  }
  co_return core::Result<void>{};
}

ports::Task<void> load(asio::any_io_executor executor, TopicRun& run) {
  std::size_t running = 0;
  const auto start = [&](std::string who, Done work) {
    running += 1;
    asio::co_spawn(executor, std::move(work),
                   [&, who](const std::exception_ptr& thrown, const core::Result<void>& done) {
                     CHECK(!thrown);
                     running -= 1;
                     if (done) return;
                     const std::string why = fmt::format("{}: {}", who, done.error().context);
                     if (may_pass(done.error())) {
                       run.gave_up = why + " (retried until --timeout)";
                     } else {
                       run.note("error " + why);
                     }
                   });
  };
  std::list<TopicWriter> writers;
  for (std::uint32_t number = 0; number < run.options.writers; ++number) {
    TopicWriter& writer = writers.emplace_back(run, client_of(executor, run), number);
    start(writer.name(), writer.write());
  }
  start("the reader", follow(executor, run));
  const auto until = std::chrono::steady_clock::now() + run.options.duration;
  while (running > 0) {
    co_await pause_for(kLook);
    const bool is_time = run.options.requests == 0 && std::chrono::steady_clock::now() >= until;
    if (is_time || !run.gave_up.empty() || !run.testimony.errors.empty()) run.writing_ends = true;
  }
}

/// All of a partition. The end of a transaction may be told before the partition has it, and that
/// of a writer that was killed comes with its timeout: both are waited for.
Done read_whole_topic(TopicRun& run, TopicClient& client, std::int32_t partition,
                      std::vector<TopicRecord>& stored) {
  Patience patience(2 * run.options.patience);
  for (std::int64_t next = 0;;) {
    CO_TRY(const TopicClient::Part part, co_await client.fetch(partition, next));
    stored.insert(stored.end(), part.records.begin(), part.records.end());
    if (part.next >= part.high_watermark) co_return core::Result<void>{};
    if (std::exchange(next, part.next) != part.next) continue;
    const bool goes_on = co_await patience.wait();
    if (goes_on) continue;
    co_return core::fail(
        core::Errc::conflict,
        fmt::format("the transaction at offset {} was never committed or aborted", next));
  }
}

}  // namespace

void TopicRun::note(const std::string& line) {
  CHECK(testimony.take(line));
  const auto written = journal.append(sealed_line(line));
  if (!written) gave_up = "--journal " + written.error().context;
}

ports::Task<core::Result<Judgement>> verify(asio::any_io_executor executor, TopicRun& run) {
  const VerifyOptions& options = run.options;
  TopicClient client = client_of(executor, run);
  if (options.check.empty()) {
    CO_TRY_VOID(co_await client.create(static_cast<std::int32_t>(options.streams)));
    co_await load(executor, run);
    if (!run.gave_up.empty()) co_return core::fail(core::Errc::unavailable, run.gave_up);
  }
  auto counted = co_await client.partitions();
  if (!counted && counted.error().code == core::Errc::not_found) counted = 0;  // All is lost.
  CO_TRY(const std::int32_t partitions, counted);
  std::vector<TopicRecord> stored;
  for (std::int32_t partition = 0; partition < partitions; ++partition) {
    const auto read = co_await read_whole_topic(run, client, partition, stored);
    if (read) continue;
    if (may_pass(read.error())) co_return std::unexpected<core::Error>(read.error());
    run.testimony.errors.push_back(
        fmt::format("the final read of partition {}: {}", partition, read.error().context));
  }
  CO_TRY_VOID(co_await note_positions(run, client, partitions));
  Judgement judgement = judge_topic(run.testimony, std::move(stored));
  const bool stays = options.keep || !options.journal.empty() || !options.check.empty();
  if (judgement.good() && !stays) (void)co_await client.remove();
  co_return judgement;
}

}  // namespace app::verify
