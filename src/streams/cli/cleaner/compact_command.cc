#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/cli/client/admin_call.h"
#include "base/cli/client/client_flags.h"
#include "base/cli/client/client_loop.h"
#include "base/cli/tell.h"
#include "base/cli/wait_flags.h"
#include "streams/cli/backup/watchdog.h"
#include "streams/cli/cleaner/compaction_client.h"
#include "streams/cli/stream_commands.h"

namespace app {
namespace {

using CompactClock = std::chrono::steady_clock;
using CompactJson = nlohmann::ordered_json;

constexpr const char* kCompactCommand = "topic compact";
constexpr std::chrono::milliseconds kFirstCompactPoll(20);
constexpr std::chrono::milliseconds kLongestCompactPoll(500);
/// A node that restarts is back within this time.
constexpr std::chrono::seconds kLongestAdminOutage(60);

struct CompactOptions {
  std::vector<std::string> topics;  // Empty: all whose cleanup.policy includes compact.
  bool enables = false;
  bool shows_status = false;
  bool waits = true;
  core::Time timeout{};
};

std::unexpected<core::Error> about_topic(const std::string& topic, const core::Error& error) {
  return core::fail(error.code, fmt::format("{}: {}", topic, error.context));
}

bool is_admin_outage(const core::Error& error) {
  return error.status == 0 ? error.code != core::Errc::conflict : error.status >= 500;
}

template <class Item>
std::string json_list_text(const std::vector<Item>& items) {
  CompactJson list = CompactJson::array();
  for (const Item& item : items) list.push_back(compaction_json(item));
  return list.dump(2, ' ', false, CompactJson::error_handler_t::replace) + "\n";
}

/// One invocation of the command.
class CompactSession {
 public:
  CompactSession(AdminCall& call, CompactOptions options)
      : call_(call),
        options_(std::move(options)),
        client_(call.client),
        deadline_(CompactClock::now() + options_.timeout) {}

  /// Returns the exit status.
  ports::Task<core::Result<int>> run() {
    CO_TRY(const std::vector<CompactionStatus> topics, co_await statuses());
    if (topics.empty()) tell("no topic has compact in its cleanup.policy\n");
    if (options_.shows_status) {
      const std::string text = call_.json ? json_list_text(topics) : compaction_text(topics);
      co_return finish(kCompactCommand, print(text));
    }
    CO_TRY(std::vector<CompactionRun> runs, plan_runs(topics));
    if (options_.enables) CO_TRY_VOID(co_await enable(topics));
    // All owners start at once, although the command waits for one topic after the other.
    for (CompactionRun& one : runs) co_await request(one);
    co_return co_await report(std::move(runs));
  }

 private:
  ports::Task<core::Result<std::vector<CompactionStatus>>> statuses() {
    std::vector<std::string> names = options_.topics;
    if (names.empty()) {
      CO_TRY(names, co_await client_.topics());
    }
    std::vector<CompactionStatus> topics;
    for (const std::string& name : names) {
      auto status = co_await client_.status(name);
      if (!status) co_return about_topic(name, status.error());
      topics.push_back(std::move(*status));
    }
    co_return topics;
  }

  /// Fails before any change if one of the named topics cannot be compacted.
  core::Result<std::vector<CompactionRun>> plan_runs(
      const std::vector<CompactionStatus>& topics) const {
    std::vector<CompactionRun> runs;
    for (const CompactionStatus& status : topics) {
      const auto allowed = check_compactable(status, options_.enables);
      if (!allowed && !options_.topics.empty()) return about_topic(status.topic, allowed.error());
      runs.push_back({.before = status, .error = allowed ? "" : allowed.error().context});
    }
    return runs;
  }

  ports::Task<core::Result<void>> enable(std::vector<CompactionStatus> topics) {
    if (options_.topics.empty()) {
      const std::optional<std::string> all;
      CO_TRY_VOID(co_await client_.enable(all));
      tell("compaction is enabled for all topics; it removes superseded records permanently\n");
      co_return core::Result<void>{};
    }
    for (const CompactionStatus& status : topics) {
      if (status.compaction == "on") continue;
      const std::optional<std::string> topic = status.topic;
      const auto enabled = co_await client_.enable(topic);
      if (!enabled) co_return about_topic(status.topic, enabled.error());
      tell("{}: compaction is enabled; it removes superseded records permanently\n", status.topic);
    }
    co_return core::Result<void>{};
  }

  ports::Task<void> request(CompactionRun& one) {
    if (!one.error.empty()) co_return;
    const auto index = co_await client_.request(one.before.topic);
    one.result = index ? "requested" : "failed";
    one.request_index = index.value_or(0);
    if (!index) one.error = index.error().context;
  }

  ports::Task<int> report(std::vector<CompactionRun> runs) {
    int status = kDone;
    core::Result<void> printed;
    for (CompactionRun& one : runs) {
      if (options_.waits && one.result == "requested") co_await finish_run(one);
      if (one.result == "failed") {
        status = complain(kCompactCommand, one.before.topic + ": " + one.error, kFailed);
      }
      if (printed && !call_.json) printed = print(compaction_text(one));
    }
    if (call_.json) printed = print(json_list_text(runs));
    co_return std::max(status, finish(kCompactCommand, printed));
  }

  ports::Task<void> finish_run(CompactionRun& one) {
    auto after = co_await wait_for(one);
    one.result = after ? "compacted" : "failed";
    if (after) {
      one.after = std::move(*after);
    } else {
      one.error = after.error().context;
    }
  }

  ports::Task<core::Result<CompactionStatus>> wait_for(CompactionRun one) {
    const std::string topic = one.before.topic;
    for (auto pause = kFirstCompactPoll;; pause = std::min(pause * 2, kLongestCompactPoll)) {
      CO_TRY(CompactionStatus now, co_await status_through_outage(topic));
      CO_TRY(const std::size_t unfinished, unfinished_partitions(one, now));
      if (unfinished == 0) co_return now;
      const std::string state =
          fmt::format("{} of {} partitions remain", unfinished, now.partitions.size());
      if (CompactClock::now() >= deadline_) co_return timed_out(state);
      if (pause == kLongestCompactPoll) {
        const std::string warning = now.warnings.empty() ? "" : "; " + now.warnings.front();
        call_.progress(fmt::format("{}: {}{}", topic, state, warning));
      }
      co_await pause_for(pause);
    }
  }

  ports::Task<core::Result<CompactionStatus>> status_through_outage(std::string topic) {
    for (;;) {
      auto status = co_await client_.status(topic);
      if (status) reached_at_ = CompactClock::now();
      if (status || !is_admin_outage(status.error())) co_return status;
      const std::string& why = status.error().context;
      if (CompactClock::now() >= deadline_) co_return timed_out(why);
      if (!reached_at_) reached_at_ = CompactClock::now();
      if (CompactClock::now() - *reached_at_ >= kLongestAdminOutage) {
        co_return core::fail(core::Errc::unavailable, why + "; the request stays in effect");
      }
      call_.progress(fmt::format("{}: {}; retrying", topic, why));
      co_await pause_for(kLongestCompactPoll);
    }
  }

  static std::unexpected<core::Error> timed_out(const std::string& state) {
    return core::fail(core::Errc::unavailable,
                      fmt::format("not finished within --timeout: {}; the request stays in effect, "
                                  "and --status shows its progress",
                                  state));
  }

  AdminCall& call_;
  CompactOptions options_;
  CompactionClient client_;
  CompactClock::time_point deadline_;
  std::optional<CompactClock::time_point> reached_at_;  // The last response while waiting.
};

core::Result<void> check_compact_flags(const Flags& flags, const CompactOptions& options) {
  // The other topic commands would go to that cluster, and this one to the local node.
  if (flags.is_set("kafka-endpoint") && !flags.is_set("admin-endpoint")) {
    return flags.refuse("kafka-endpoint",
                        "the Kafka protocol has no compaction request; set --admin-endpoint to the "
                        "admin listener of a node of that cluster");
  }
  if (options.enables && !flags.is_typed("enable")) {
    return flags.refuse("enable", "removes records permanently, so it must be given as a flag");
  }
  if (options.shows_status && (options.enables || !options.waits)) {
    return flags.refuse("status", "cannot be combined with --enable or --no-wait");
  }
  TRY(const bool is_all, flags.on("all"));
  if (is_all && !options.topics.empty()) {
    return flags.refuse("all", "cannot be combined with topic names");
  }
  if (!is_all && options.topics.empty() && !options.shows_status) {
    return core::fail(core::Errc::invalid, "name at least one topic, or use --all");
  }
  return {};
}

core::Result<CompactOptions> compact_options(const AdminCall& call) {
  const Flags& flags = call.flags;
  CompactOptions options;
  for (const std::string& topic : call.arguments) {
    if (topic.empty()) return core::fail(core::Errc::invalid, "a topic name must not be empty");
    if (std::ranges::count(options.topics, topic) == 0) options.topics.push_back(topic);
  }
  TRY(options.enables, flags.on("enable"));
  TRY(options.shows_status, flags.on("status"));
  TRY(options.waits, should_wait(flags));
  TRY(options.timeout, flags.seconds("timeout", core::Time(0)));
  TRY_VOID(check_compact_flags(flags, options));
  return options;
}

AdminTask topic_compact(AdminCall& call) {
  CO_TRY(CompactOptions options, compact_options(call));
  const auto watchdog = Watchdog::for_whole_run(kCompactCommand, options.timeout);
  CompactSession session(call, std::move(options));
  co_return co_await session.run();
}

}  // namespace

CommandSpec topic_compact_command() {
  return {
      .path = kCompactCommand,
      .summary = "Compact topics by key now, or show their compaction state",
      .arguments = {"TOPIC...?"},
      .flags = admin_flags(with_waiting(
          {true, "CLOUDULER_NO_WAIT"}, "the compaction has finished",
          {
              {"all", "", "", "Select all topics whose cleanup.policy includes compact"},
              {"status", "", "", "Show the state of each partition, and change nothing"},
              {"enable", "", "",
               "Allow the compaction of topics from before format level 9; this removes their "
               "superseded records permanently and cannot be undone"},
              {"timeout", "DURATION", "1h",
               "Maximum time to wait until the compaction has finished"},
              hidden({"kafka-endpoint", "HOST:PORT", "", "Not used; set --admin-endpoint instead"}),
          })),
      .examples =
          "  # Keep only the newest record of each key in users, and show the bytes saved\n"
          "  clouduler topic compact users\n"
          "  # Show the backlog of all compacted topics\n"
          "  clouduler topic compact --status\n"
          "  # After an upgrade, start compacting the topics that existed before it\n"
          "  clouduler topic compact --enable --all\n",
      .run = calls({drivers::kStreamAdminName, kFailed}, topic_compact),
      .details =
          "Nodes compact topics automatically. This command starts a run regardless of segment.ms "
          "and min.cleanable.dirty.ratio, but it leaves the records that min.compaction.lag.ms, an "
          "open transaction or a fork protects. The run continues if the command is interrupted. "
          "Unlike the other topic commands, it uses the admin listener, of any node."};
}

}  // namespace app
