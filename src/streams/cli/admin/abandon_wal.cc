#include <fmt/format.h>

#include <chrono>
#include <limits>
#include <string>

#include "base/adapters/clock/asio_timers.h"
#include "base/adapters/files/whole_file.h"
#include "base/cli/client/client_flags.h"
#include "base/cli/client/client_loop.h"
#include "base/cli/command.h"
#include "base/core/encoding/number.h"
#include "base/core/marker.h"
#include "streams/cli/admin/abandoned_place.h"
#include "streams/cli/backup/watchdog.h"
#include "streams/cli/server/log_location.h"
#include "streams/cli/server/serve_options.h"
#include "streams/cli/stream_commands.h"
#include "streams/node/wal_abandoner.h"
#include "streams/ports/access_refusal.h"

namespace app {
namespace {

constexpr const char* kCommand = "admin abandon-wal";
constexpr core::Time kShortestWait = std::chrono::milliseconds(100);

struct Abandonment {
  core::Life life;
  MetaUrl meta;
  bool is_accepted = false;
  bool is_unreachable = false;
  core::Time node_timeout{};  // 0 with SQLite, whose lock shows that no node is running.
  core::Time timeout{};
};

template <class Number>
core::Result<Number> number(const std::string& text, const char* what) {
  const auto value = core::parse_number<Number>(text);
  if (value && *value > 0) return *value;
  return core::fail(core::Errc::invalid,
                    fmt::format("{} {}: must be a positive integer of at most {}; use the value "
                                "from the error that reported the missing write-ahead log",
                                what, text, std::numeric_limits<Number>::max()));
}

ports::Task<core::Result<stream::AbandonmentPlan>> preview_loss(
    ports::asio::any_io_executor executor, Abandonment what) {
  CO_TRY(const bool exists, has_command_log(what.meta));
  if (!exists) {
    std::string name = what.meta.in_memory ? "sqlite::memory:" : what.meta.path;
    if (what.meta.postgres) name = what.meta.postgres->name;
    co_return core::fail(
        core::Errc::not_found,
        fmt::format("command log {} does not exist; check --data-dir or --meta-url", name));
  }
  CO_TRY(const InspectedLog inspected, inspect_log(executor, what.meta));
  co_return co_await drivers::preview_abandonment(*inspected.log, what.life);
}

/// The command log still has the former path of a data directory that was moved or copied.
std::string current_wal_url(const MetaUrl& meta, const core::WalPlace& recorded) {
  if (meta.postgres || !recorded.url.starts_with("file://")) return recorded.url;
  const std::string path = log_directory(meta) + "/wal";
  const auto bytes = adapters::read_file(path + "/marker");
  if (!bytes && ports::is_access_refusal(bytes.error())) return "file://" + path;
  if (!bytes || !*bytes) return recorded.url;
  const auto marker = core::decode_marker(**bytes);
  return marker && marker->store == recorded.store ? "file://" + path : recorded.url;
}

ports::Task<core::Result<std::uint64_t>> accept_loss(ports::asio::any_io_executor executor,
                                                     Abandonment what,
                                                     stream::AbandonmentPlan plan) {
  CO_TRY(const WritableLog opened, open_writable_log(executor, what.meta));
  adapters::AsioTimers timers;
  const auto look = [&what](stream::ViewPtr view, cluster::LifeRow row) {
    row.wal.url = current_wal_url(what.meta, row.wal);
    return look_where_it_was(std::move(view), std::move(row));
  };
  drivers::AbandonWalRequest request{std::move(plan), look, what.node_timeout, what.is_unreachable};
  co_return co_await drivers::abandon_wal(*opened.log, timers, std::move(request));
}

ports::Task<int> abandon(ports::asio::any_io_executor executor, Abandonment what) {
  auto plan = co_await preview_loss(executor, what);
  if (!plan) {
    const core::Errc code = plan.error().code;
    const bool is_usage = code == core::Errc::not_found || code == core::Errc::conflict ||
                          ports::is_access_refusal(plan.error());
    co_return complain(kCommand, plan.error().context, is_usage ? kUsage : kFailed);
  }
  // A loss that the operator could not see does not count as accepted.
  if (const auto shown = print(stream::describe(*plan)); !shown) {
    co_return complain(kCommand, shown.error().context, kFailed);
  }
  if (!what.is_accepted) {
    co_return complain(kCommand, "nothing was changed; to accept this loss, add --i-accept-loss",
                       kUsage);
  }
  const auto marked = co_await accept_loss(executor, what, std::move(*plan));
  if (!marked) co_return complain(kCommand, marked.error().context, kFailed);
  co_return finish(
      kCommand,
      print(fmt::format(
          "abandoned the write-ahead log: {} streams are marked as possibly incomplete (see "
          "`clouduler admin stream NAME`). Any remaining WAL files were not deleted\n",
          *marked)));
}

core::Result<Abandonment> parse(const Invocation& invocation) {
  Abandonment what;
  TRY(const auto node, number<std::uint32_t>(invocation.arguments.at(0), "NODE"));
  TRY(const auto epoch, number<std::uint64_t>(invocation.arguments.at(1), "EPOCH"));
  what.life = {core::NodeId{node}, core::Epoch{epoch}};
  TRY(what.meta, parse_meta_url(invocation.flags));
  TRY(what.is_accepted, invocation.flags.consent("i-accept-loss"));
  TRY(what.is_unreachable, invocation.flags.on("unreachable"));
  TRY(what.node_timeout, invocation.flags.seconds("node-timeout-sec", kShortestWait));
  if (!what.meta.postgres || !what.is_accepted) what.node_timeout = core::Time::zero();
  TRY(what.timeout, invocation.flags.seconds("timeout", kShortestWait));
  return what;
}

int run(const Invocation& invocation) {
  const auto what = parse(invocation);
  if (!what) return complain(kCommand, what.error());
  const auto watchdog = Watchdog::for_whole_run(kCommand, what->timeout + what->node_timeout);
  return run_client([&](auto executor) -> ports::Task<int> { return abandon(executor, *what); });
}

}  // namespace

CommandSpec abandon_wal_command() {
  return {.path = kCommand,
          .summary = "Abandon a lost write-ahead log so that its streams can be used again",
          .arguments = {"NODE", "EPOCH"},
          .flags = {{"data-dir", "DIR", "./data",
                     "Directory that contains the command log (meta.db), unless --meta-url is set"},
                    {"meta-url", "URL", "", "Command log location: sqlite:PATH or postgres://..."},
                    {"i-accept-loss", "", "",
                     "Abandon the WAL and lose the acknowledged records that exist only there"},
                    {"unreachable", "", "",
                     "Proceed although the WAL's location cannot be reached, because it is "
                     "permanently gone. Has no effect if the location refuses access"},
                    {"timeout", "DURATION", "10m",
                     "Maximum time that the command takes, in addition to --node-timeout-sec"},
                    {"node-timeout-sec", "DURATION", "30s",
                     "With PostgreSQL and no running node: time without a heartbeat before this "
                     "command fences NODE"}},
          .examples =
              "  # Show what abandoning the WAL of node 1, epoch 7 would lose\n"
              "  clouduler admin abandon-wal 1 7\n"
              "  # Abandon that WAL\n"
              "  clouduler admin abandon-wal 1 7 --i-accept-loss\n",
          .run = run,
          .details =
              "Use this command only if the write-ahead log (WAL) cannot be restored. The node's "
              "process must have stopped permanently. The command refuses to abandon a WAL that is "
              "fully readable, and changes nothing without --i-accept-loss."};
}

}  // namespace app
