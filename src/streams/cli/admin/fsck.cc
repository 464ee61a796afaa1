#include <fmt/format.h>

#include <chrono>
#include <filesystem>
#include <string>
#include <utility>
#include <vector>

#include "base/adapters/files/directory_lock.h"
#include "base/cli/client/admin_call.h"
#include "base/cli/client/client_flags.h"
#include "base/cli/client/client_loop.h"
#include "base/cli/command.h"
#include "streams/adapters/sqlite/log_file.h"
#include "streams/adapters/sqlite/sqlite_log.h"
#include "streams/cli/server/fsck/fsck_places.h"
#include "streams/cli/server/log_copy.h"
#include "streams/cli/server/serve_options.h"
#include "streams/cli/stream_commands.h"

namespace app {
namespace {

constexpr const char* kFsckCommand = "fsck";
constexpr auto kFsckPollPause = std::chrono::milliseconds(100);

/// The status of a check that came to its end, or what kept it from that.
int conclude(drivers::FindingSink& sink, const core::Result<void>& checked) {
  if (sink.written() && !checked) {
    return complain(kFsckCommand, "cannot run the check: " + checked.error().context, kUsage);
  }
  const int printed = finish(
      kFsckCommand, sink.written() ? print(drivers::line_of(sink.counts())) : sink.written());
  return sink.counts().damaged > 0 ? kFailed : printed;
}

ports::Task<int> check_directory(ports::asio::any_io_executor executor, ServeOptions options) {
  drivers::FindingSink sink([](const drivers::Finding& one) { return print(line_of(one)); });
  const auto copy = LogCopy::make(options.meta.path);
  if (!copy) co_return complain(kFsckCommand, copy.error().context, kUsage);
  const int format = adapters::format_of_log_file(copy->path()).value_or(adapters::kLogFormat);
  if (format != adapters::kLogFormat) {
    co_return complain(kFsckCommand, adapters::unsupported_log_format(options.meta.path, format),
                       kUsage);
  }
  const auto log = adapters::SqliteLog::open(executor, copy->path());
  if (!log && log.error().code != core::Errc::corrupt) {
    co_return complain(kFsckCommand, log.error().context, kUsage);
  }
  if (!log) {  // Without its log a directory says nothing more.
    const drivers::Finding broken{true, "command log", options.meta.path, log.error().context, {}};
    sink.add(broken);
    co_return conclude(sink, {});
  }
  const auto checked = co_await check_all(**log, sink, options, false);
  co_return conclude(sink, checked);
}

/// The node looks; this shows what it found.
ports::Task<int> ask_node(ports::asio::any_io_executor executor, Endpoints endpoint) {
  AdminClient client(http_channel(executor, std::move(endpoint)), kStreamAdmin.name);
  auto told = co_await client.post<admin::StorageCheck>("/admin/fsck");
  while (told && told->running) {
    co_await pause_for(kFsckPollPause);
    told = co_await client.get<admin::StorageCheck>("/admin/fsck");
  }
  if (!told) co_return complain(kFsckCommand, told.error().context, kUsage);
  if (!told->failure.empty()) {
    co_return complain(kFsckCommand, "cannot run the check: " + told->failure, kUsage);
  }
  std::string lines;
  for (const std::string& line : told->findings) lines += line + "\n";
  const int printed = finish(kFsckCommand, print(lines + drivers::line_of(told->counts)));
  co_return told->counts.damaged > 0 ? kFailed : printed;
}

int run_online(const Flags& flags) {
  const auto endpoint = endpoints_of(flags, "admin-endpoint");
  if (!endpoint) return complain(kFsckCommand, endpoint.error());
  return run_client([&](auto executor) { return ask_node(executor, *endpoint); });
}

int run_fsck(const Invocation& invocation) {
  const auto is_online = invocation.flags.on("online");
  if (!is_online) return complain(kFsckCommand, is_online.error());
  if (*is_online) return run_online(invocation.flags);
  const auto options = parse_store_places(invocation.flags);
  if (!options) return complain(kFsckCommand, options.error());
  if (options->meta.postgres) {
    return complain(kFsckCommand,
                    "a command log in PostgreSQL cannot be checked offline because other nodes may "
                    "be writing to it; use --online to run the check on a node",
                    kUsage);
  }
  if (options->meta.in_memory) {
    return complain(kFsckCommand,
                    "an in-memory command log cannot be checked offline; use --online while the "
                    "node is running",
                    kUsage);
  }
  const auto folder = std::filesystem::path(options->meta.path).parent_path();
  const auto lock = adapters::DirectoryLock::take_as_found(folder.empty() ? "." : folder.string());
  if (!lock) return complain(kFsckCommand, lock.error().context, kUsage);
  return run_client([&](auto executor) { return check_directory(executor, *options); });
}

std::vector<FlagSpec> fsck_flags() {
  std::vector<FlagSpec> flags{
      {"online", "", "",
       "Run the check on a running node; required if the command log is in PostgreSQL"},
      {"admin-endpoint", "URL", "http://127.0.0.1:9090",
       "URL of the node's admin listener, for --online"}};
  for (const FlagSpec& flag : serve_flags()) {
    const bool is_place = flag.name == "data-dir" || flag.name == "meta-url" ||
                          flag.name == "storage" || flag.name == "wal";
    if (is_place) flags.push_back(flag);
  }
  return with_connection(std::move(flags));
}

}  // namespace

CommandSpec fsck_command() {
  return {.path = kFsckCommand,
          .summary = "Check a stream node's stored data for corruption",
          .arguments = {},
          .flags = fsck_flags(),
          .examples =
              "  # Check the data directory of a stopped node\n"
              "  clouduler fsck --data-dir /var/lib/clouduler/data\n"
              "  # Check a running node\n"
              "  clouduler fsck --online\n",
          .run = run_fsck,
          .details =
              "The check reads the command log, its archive, write-ahead logs, data objects and "
              "markers, "
              "and changes nothing. Lines that begin with `damage:` report corrupt or missing "
              "data; `note:` lines need no action. Without --online, the node must be stopped, and "
              "the command log is copied to TMPDIR. With --online, the node checks all data "
              "objects and the write-ahead logs in its own --wal location, and reports up to 1000 "
              "lines. The exit status is 0 if the data is intact, 1 if it is corrupt, and 2 if the "
              "check could not run."};
}

}  // namespace app
