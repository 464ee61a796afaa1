#include <fmt/format.h>

#include <utility>

#include "base/cli/client/client_flags.h"
#include "base/cli/client/client_loop.h"
#include "containers/cli/commands.h"
#include "containers/cli/logs/log_formatter.h"

namespace app {
namespace {

constexpr std::uint64_t kMaxTailLines = 100'000;

/// The flags that all log commands share.
struct LogOptions {
  std::string tail;  // A number, or `all`.
  std::string since;
  bool follows = false;
  bool has_timestamps = false;
};

core::Result<LogOptions> read_log_options(const AdminCall& call) {
  const Flags& flags = call.flags;
  LogOptions options;
  TRY(options.follows, flags.on("follow"));
  TRY(options.has_timestamps, flags.on("timestamps"));
  options.since = flags.text("since");
  options.tail = flags.text("tail");
  if (options.tail != "all" && !flags.count("tail", 0, kMaxTailLines)) {
    return flags.refuse("tail", fmt::format("must be all or a number from 0 to {}", kMaxTailLines));
  }
  if (call.arguments.at(0).empty()) {
    return core::fail(core::Errc::invalid, "the name must not be empty");
  }
  return options;
}

/// Prints records to stdout and notices to stderr.
class LogPrinter {
 public:
  LogPrinter(std::string command, LogStyle style)
      : command_(std::move(command)), is_json_(style.is_json), formatter_(style) {}

  /// Returns false if stdout cannot be written any more.
  bool print_all(const std::vector<api::LogRecord>& entries) {
    std::string text;
    for (const api::LogRecord& entry : entries) {
      const bool is_notice = entry.stream == "notice";
      has_notices_ = has_notices_ || is_notice;
      if (is_json_ || !is_notice) {
        text += formatter_.format(entry);
        continue;
      }
      write(std::exchange(text, ""));
      complain(command_, (entry.instance.empty() ? "" : entry.instance + ": ") + entry.text, kDone);
    }
    write(text);
    return printed_.has_value();
  }

  /// Returns the exit status of the printing.
  int end() {
    write(formatter_.finish());
    return finish(command_, printed_);
  }

  bool has_notices() const { return has_notices_; }

 private:
  void write(const std::string& text) {
    if (printed_) printed_ = print(text);
  }

  std::string command_;
  bool is_json_;
  LogFormatter formatter_;
  core::Result<void> printed_;
  bool has_notices_ = false;
};

AdminTask stream_logs(AdminCall& call, LogOptions options, std::string path, bool has_prefix) {
  std::string target = fmt::format("{}?format=ndjson&follow={:d}&tail={}&since={}", path,
                                   options.follows, options.tail, escaped(options.since));
  LogPrinter printer(
      call.command,
      {.is_json = call.json, .has_prefix = has_prefix, .has_timestamps = options.has_timestamps});
  LogReader reader(call.executor, call.nodes);
  LogReader::Consumer consumer = [&printer](const auto& entries) {
    return printer.print_all(entries);
  };
  const auto read = co_await reader.read(std::move(target), std::move(consumer));
  const int status = printer.end();
  if (!read) co_return complain(call.command, read.error());
  // Without --follow, every notice means that lines are missing.
  co_return printer.has_notices() && !options.follows ? kFailed : status;
}

AdminTask merged_logs(AdminCall& call, const char* route) {
  CO_TRY(const LogOptions options, read_log_options(call));
  const std::string path = route + escaped(call.arguments.at(0)) + "/logs";
  co_return co_await stream_logs(call, options, path, true);
}

AdminTask run_instance_logs(AdminCall& call) {
  CO_TRY(LogOptions options, read_log_options(call));
  CO_TRY(const bool previous, call.flags.on("previous"));
  CO_TRY(const bool exited, call.flags.on("exited"));
  const std::string path = "/v1/instances/" + escaped(call.arguments.at(0)) + "/logs";
  if (options.follows || options.has_timestamps || !options.since.empty()) {
    if (previous || exited) {
      co_return complain(call.command,
                         "--previous and --exited cannot be combined with --follow, --since or "
                         "--timestamps; without them, the output includes earlier containers",
                         kUsage);
    }
    if (!options.since.empty() && !call.flags.is_set("tail")) options.tail = "all";
    co_return co_await stream_logs(call, options, path, false);
  }
  // A node of an earlier release ignores `previous`, and `exited` is the closest that it has.
  const std::string target = fmt::format(
      "{}?lines={}{}{}", path, options.tail == "all" ? std::to_string(kMaxTailLines) : options.tail,
      exited || previous ? "&exited=1" : "", previous ? "&previous=1" : "");
  CO_TRY(std::string text, co_await call.client.get_text(target));
  if (call.json) {
    const ApiJson json{{"logs", text}};
    text = json.dump(-1, ' ', false, ApiJson::error_handler_t::replace) + "\n";
  }
  co_return finish(call.command, print(text));
}

std::vector<FlagSpec> log_flags(std::string default_tail, std::string old_tail_name) {
  return {{.name = "follow",
           .value = "",
           .fallback = "",
           .help = "Keep printing new lines, across restarts, updates and moves",
           .letter = 'f'},
          {.name = "tail",
           .value = "N",
           .fallback = std::move(default_tail),
           .help = "Number of lines to print from the end of each container's log, or all",
           .letter = 'n',
           .old_name = std::move(old_tail_name)},
          {"since", "TIME", "",
           "Print only lines since a time (2026-01-31T12:00:00Z) or from the last period (10m)"},
          {.name = "timestamps",
           .value = "",
           .fallback = "",
           .help = "Print the time of each line",
           .letter = 't'}};
}

constexpr const char* kMergedLogDetails =
    "Lines are merged by time and start with INSTANCE@NODE. With --json, each line is one JSON "
    "object. A log that cannot be read is reported on stderr; without --follow, the exit status is "
    "then 1.";

CommandSpec service_logs_command() {
  return {.path = "service logs",
          .summary = "Print the logs of a service's instances on all nodes",
          .arguments = {"STACK.SERVICE"},
          .flags = api_flags(log_flags("all", "")),
          .examples =
              "  # Print the last 20 lines of each container, then follow the logs\n"
              "  clouduler service logs -f --tail 20 shop.web\n"
              "  # Print the last ten minutes with timestamps\n"
              "  clouduler service logs -t --since 10m shop.web\n",
          .run = calls(kContainerApi,
                       [](AdminCall& call) { return merged_logs(call, "/v1/services/"); }),
          .details = kMergedLogDetails};
}

CommandSpec stack_logs_command() {
  return {
      .path = "stack logs",
      .summary = "Print the logs of a stack's instances on all nodes",
      .arguments = {"NAME"},
      .flags = api_flags(log_flags("all", "")),
      .examples =
          "  # Follow only new lines\n"
          "  clouduler stack logs -f --tail 0 shop\n",
      .run = calls(kContainerApi, [](AdminCall& call) { return merged_logs(call, "/v1/stacks/"); }),
      .details = kMergedLogDetails};
}

CommandSpec instance_logs_command() {
  std::vector<FlagSpec> flags = log_flags("100", "lines");
  flags.push_back({.name = "previous",
                   .value = "",
                   .fallback = "",
                   .help = "Print the log of the container that ended last, also after an update, "
                           "a rollback or a move",
                   .letter = 'p'});
  flags.push_back({"exited", "", "",
                   "Print the log of the container that exited last since the instance was placed "
                   "or updated"});
  return {.path = "instance logs",
          .summary = "Print the most recent log lines of an instance on any node",
          .arguments = {"ID"},
          .flags = api_flags(std::move(flags)),
          .examples =
              "  # Print the last 20 lines, then follow the log\n"
              "  clouduler instance logs shop.web.1 --tail 20 -f\n"
              "  # Find out why an instance keeps restarting\n"
              "  clouduler instance logs shop.web.1 --previous\n",
          .run = calls(kContainerApi, run_instance_logs),
          .details =
              "With --follow, --since or --timestamps, the output includes the instance's earlier "
              "containers, and --json prints one object per line. With --since, --tail defaults to "
              "all."};
}

}  // namespace

std::vector<CommandSpec> log_commands() {
  return {stack_logs_command(), service_logs_command(), instance_logs_command()};
}

}  // namespace app
