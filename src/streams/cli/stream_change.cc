#include <fmt/format.h>

#include "base/cli/client/client_flags.h"
#include "base/cli/client/client_loop.h"
#include "base/cli/client/stream_client.h"
#include "base/cli/tell.h"
#include "base/core/encoding/duration.h"
#include "streams/cli/retention_flags.h"
#include "streams/cli/stream_commands.h"

namespace app {
namespace {

/// One request about one stream.
struct StreamChange {
  std::string command;  // "stream create", for messages.
  Endpoints endpoints;
  std::string name;
  core::HttpMethod method = core::HttpMethod::put;
  std::string query;
  HeaderList headers;
};

using Report = std::string (*)(const StreamChange& change, const adapters::HttpAnswer& answer);

ports::Task<int> request_change(ports::asio::any_io_executor executor, StreamChange change,
                                Report report) {
  StreamClient client(executor, change.endpoints);
  const auto answer = co_await client.call(change.method, stream_target(change.name) + change.query,
                                           change.headers);
  if (!answer) co_return complain_about(change.command, change.name, answer.error());
  if (answer->status < 200 || answer->status > 299) {
    co_return complain_about(change.command, change.name, error_of(*answer));
  }
  tell("{}\n", report(change, *answer));
  co_return kDone;
}

core::Result<StreamChange> change_of(const Invocation& invocation, const std::string& command,
                                     core::HttpMethod method) {
  StreamChange change;
  change.command = command;
  change.method = method;
  change.name = invocation.arguments.at(0);
  TRY(change.endpoints, endpoints_of(invocation.flags, "endpoint"));
  return change;
}

int send_change(const core::Result<StreamChange>& change, const std::string& command,
                Report report) {
  if (!change) return complain(command, change.error());
  return run_client([&](auto executor) { return request_change(executor, *change, report); });
}

core::Result<std::uint64_t> ttl_seconds(const Flags& flags) {
  const std::string& text = flags.text("ttl");
  if (parse_count(text)) return flags.count("ttl", 0, std::numeric_limits<std::int64_t>::max());
  const auto ms = core::parse_duration_ms(text);
  if (!ms || *ms % 1000 != 0) {
    return flags.refuse("ttl", "must be a whole number of seconds, such as 3600, 90m or 7d");
  }
  // The variable may have been set for `node token`, and here it deletes data.
  if (!flags.is_typed("ttl")) {
    tell("CLOUDULER_TTL is set, so the stream will be deleted after {} without use\n", text);
  }
  return *ms / 1000;
}

core::Result<StreamChange> stream_creation(const Invocation& invocation) {
  const Flags& flags = invocation.flags;
  TRY(auto change, change_of(invocation, "stream create", core::HttpMethod::put));
  const bool fork = flags.is_set("fork-from");
  if (!fork || flags.is_set("content-type")) {
    change.headers.emplace_back("Content-Type", flags.text("content-type"));
  }
  if (flags.is_set("ttl")) {
    if (flags.is_set("expires-at")) {
      return flags.refuse("ttl", "cannot be combined with --expires-at");
    }
    TRY(const auto ttl, ttl_seconds(flags));
    change.headers.emplace_back("Stream-TTL", std::to_string(ttl));
  }
  if (flags.is_set("expires-at")) {
    change.headers.emplace_back("Stream-Expires-At", flags.text("expires-at"));
  }
  for (const char* name : {"fork-offset", "fork-sub-offset"}) {
    if (flags.is_set(name) && !fork) return flags.refuse(name, "requires --fork-from");
  }
  if (fork) {
    change.headers.emplace_back("Stream-Forked-From", stream_target(flags.text("fork-from")));
  }
  if (flags.is_set("fork-offset")) {
    change.headers.emplace_back("Stream-Fork-Offset", flags.text("fork-offset"));
  }
  if (flags.is_set("fork-sub-offset")) {
    TRY(const auto sub,
        flags.count("fork-sub-offset", 0, std::numeric_limits<std::int64_t>::max()));
    change.headers.emplace_back("Stream-Fork-Sub-Offset", std::to_string(sub));
  }
  TRY(const stream::Retention retention, retention_from(flags));
  const auto add_limit = [&change](const char* header, std::optional<std::int64_t> limit,
                                   int unit) {
    if (!limit) return;
    change.headers.emplace_back(header, *limit < 0 ? "unlimited" : std::to_string(*limit / unit));
  };
  add_limit("Stream-Retention-Seconds", retention.max_age_ms, 1'000);
  add_limit("Stream-Retention-Bytes", retention.max_bytes, 1);
  TRY(const bool closed, flags.on("closed"));
  if (closed) change.headers.emplace_back("Stream-Closed", "true");
  return change;
}

int stream_create(const Invocation& invocation) {
  return send_change(
      stream_creation(invocation), "stream create", [](const auto& change, const auto& answer) {
        return fmt::format(
            "{}: {}, next offset {}", change.name,
            answer.status == 201 ? "created" : "already exists with the same settings",
            field_of(answer, "Stream-Next-Offset"));
      });
}

core::Result<StreamChange> closing(const Invocation& invocation) {
  TRY(auto change, change_of(invocation, "stream close", core::HttpMethod::post));
  change.headers.emplace_back("Stream-Closed", "true");
  return change;
}

int stream_close(const Invocation& invocation) {
  return send_change(
      closing(invocation), "stream close", [](const auto& change, const auto& answer) {
        return fmt::format("{}: closed at {}", change.name, field_of(answer, "Stream-Next-Offset"));
      });
}

int stream_delete(const Invocation& invocation) {
  return send_change(
      change_of(invocation, "stream delete", core::HttpMethod::remove), "stream delete",
      [](const auto& change, const auto&) { return fmt::format("{}: deleted", change.name); });
}

core::Result<StreamChange> trimming(const Invocation& invocation) {
  TRY(auto change, change_of(invocation, "stream trim", core::HttpMethod::post));
  const std::string& before = invocation.flags.text("before");
  if (before.empty()) {
    return core::fail(core::Errc::invalid,
                      "--before is required: specify the offset of the first record to keep");
  }
  change.query = "?trim_before=" + escaped(before);
  return change;
}

int stream_trim(const Invocation& invocation) {
  return send_change(trimming(invocation), "stream trim", [](const auto& change, const auto&) {
    return fmt::format("{}: trimmed", change.name);
  });
}

}  // namespace

CommandSpec stream_create_command() {
  return CommandSpec{
      .path = "stream create",
      .summary = "Create a stream",
      .arguments = {"NAME"},
      .flags = with_endpoint(with_retention_flags({
          {"content-type", "TYPE", "text/plain",
           "Content type of the stream; application/json preserves message boundaries"},
          {"ttl", "DURATION", "",
           "Delete the stream after it has been unused for this long, such as 90m or 7d"},
          {"expires-at", "TIME", "",
           "Delete the stream at this RFC 3339 time, such as 2030-01-31T12:00:00Z"},
          {"fork-from", "NAME", "",
           "Start with the contents of this source stream, without copying the data"},
          {"fork-offset", "OFFSET", "",
           "Offset in the source stream at which to fork (default: the end of the source)"},
          {"fork-sub-offset", "N", "",
           "Number of bytes or JSON messages to include from the append after --fork-offset"},
          {"closed", "", "", "Create the stream closed, so that it accepts no appends"},
      })),
      .examples =
          "  # Create a JSON stream\n"
          "  clouduler stream create orders --content-type application/json\n"
          "  # Create a text stream that is deleted after an hour without use\n"
          "  clouduler stream create scratch --ttl 1h\n"
          "  # Fork a stream at its current end\n"
          "  clouduler stream create what-if --fork-from orders\n",
      .run = stream_create,
      .details = "The command also succeeds if the stream already exists with the same settings."};
}

CommandSpec stream_close_command() {
  return CommandSpec{.path = "stream close",
                     .summary = "Close a stream so that it accepts no more appends",
                     .arguments = {"NAME"},
                     .flags = with_endpoint({}),
                     .examples =
                         "  # Close a stream; its records remain readable\n"
                         "  clouduler stream close orders\n",
                     .run = stream_close,
                     .details = "Closing a stream that is already closed succeeds."};
}

CommandSpec stream_delete_command() {
  return CommandSpec{.path = "stream delete",
                     .summary = "Delete a stream and its records",
                     .arguments = {"NAME"},
                     .flags = with_endpoint({}),
                     .examples =
                         "  # Delete the stream orders\n"
                         "  clouduler stream delete orders\n",
                     .run = stream_delete};
}

CommandSpec stream_trim_command() {
  return CommandSpec{
      .path = "stream trim",
      .summary = "Delete the records of a stream that precede an offset",
      .arguments = {"NAME"},
      .flags = with_endpoint(
          {{"before", "OFFSET", "", "Offset of the first record to keep (required)"}}),
      .examples =
          "  # Keep only the records from this offset on\n"
          "  clouduler stream trim orders --before 0000000000001000_1000000000000000\n",
      .run = stream_trim};
}

}  // namespace app
