#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "base/cli/client/admin_call.h"
#include "base/cli/client/admin_table.h"
#include "base/cli/tell.h"
#include "base/cli/terminal.h"
#include "base/core/encoding/duration.h"
#include "streams/cli/retention_flags.h"
#include "streams/cli/stream_commands.h"

namespace app {
namespace {

constexpr std::size_t kPreviewedStreams = 100;

/// The row of a table, with the limits as the flags take them.
ApiJson limits_row(ApiJson row) {
  const auto is_limited = [&row](const char* name) { return json_field::number(row, name) > 0; };
  const std::uint64_t age = json_field::number(row, "max_age_ms");
  const std::uint64_t bytes = json_field::number(row, "max_bytes");
  constexpr std::uint64_t kDayMs = 86'400'000;
  const std::string age_text =
      age % kDayMs == 0 ? fmt::format("{}d", age / kDayMs) : core::duration_text(age);
  row["max_age"] = is_limited("max_age_ms") ? age_text : "unlimited";
  row["max_bytes"] = is_limited("max_bytes") ? std::to_string(bytes) : "unlimited";
  return row;
}

std::string retention_defaults_text(const ApiJson& defaults) {
  ApiJson rows = ApiJson::array();
  rows.push_back(limits_row(defaults.value("topics", ApiJson::object())));
  rows.back()["default_for"] = "topics";
  for (const ApiJson& one : json_field::list(defaults, "prefixes")) {
    rows.push_back(limits_row(one));
    rows.back()["default_for"] = fmt::format("prefix '{}'", json_field::text(one, "prefix"));
  }
  return table_of(rows, {"default_for", "max_age", "max_bytes"});
}

std::string retention_change_text(const ApiJson& change) {
  const std::uint64_t changed = json_field::number(change, "changed_streams");
  if (changed == 0) {
    return "No stream's limits change. Topics that are only compacted have none.\n";
  }
  ApiJson rows = ApiJson::array();
  bool has_age = false;
  for (const ApiJson& one : json_field::list(change, "streams")) {
    ApiJson row = limits_row(one);
    const ApiJson previous = limits_row(one.value("previous", ApiJson::object()));
    for (const char* name : {"max_age", "max_bytes"}) {
      if (row[name] == previous[name]) continue;
      row[name] = json_field::text(previous, name) + " -> " + json_field::text(row, name);
    }
    row["kind"] = json_field::flag(one, "is_partition") ? "partition" : "stream";
    has_age = has_age || one.contains("max_age_ms");
    rows.push_back(std::move(row));
  }
  return table_of(rows, {"stream", "kind", "max_age", "max_bytes", "deleted_records",
                         "deleted_bytes", "remaining_records"}) +
         (changed > rows.size() ? fmt::format("and {} more\n", changed - rows.size()) : "") +
         fmt::format(
             "Streams with new limits: {}. Of these, {} lose about {} records ({} bytes) now.\n",
             changed, json_field::number(change, "shortened_streams"),
             json_field::number(change, "deleted_records"),
             json_field::number(change, "deleted_bytes")) +
         (has_age
              ? "The remaining records may be just as old. All are deleted within about max_age.\n"
              : "");
}

/// Sends the request for each page of streams, and adds up the responses.
ports::Task<core::Result<ApiJson>> post_retention_pages(AdminCall& call, std::string target,
                                                        ApiJson request) {
  CO_TRY(ApiJson sum, co_await call.client.post(target, request));
  while (sum["next"].is_number()) {
    request["from"] = sum["next"];
    CO_TRY(ApiJson page, co_await call.client.post(target, request));
    for (const char* name :
         {"changed_streams", "shortened_streams", "deleted_records", "deleted_bytes"}) {
      sum[name] = json_field::number(sum, name) + json_field::number(page, name);
    }
    ApiJson& streams = sum["streams"];
    for (const ApiJson& one : json_field::list(page, "streams")) streams.push_back(one);
    std::stable_sort(streams.begin(), streams.end(), [](const ApiJson& left, const ApiJson& right) {
      return json_field::number(left, "deleted_bytes") > json_field::number(right, "deleted_bytes");
    });
    while (streams.size() > kPreviewedStreams) streams.erase(streams.size() - 1);
    sum["next"] = page["next"];
  }
  sum.erase("next");
  co_return sum;
}

/// Shows what the request would delete, and carries it out if the operator agrees.
AdminTask preview_and_change(AdminCall& call, std::string target, ApiJson request) {
  CO_TRY(const bool is_dry_run, call.flags.on("dry-run"));
  CO_TRY(const bool is_confirmed, call.flags.consent("yes"));
  const bool is_of_stream = request.contains("stream");
  if (is_of_stream) request["dry_run"] = true;
  CO_TRY(const ApiJson preview, co_await post_retention_pages(call, target, request));
  const bool needs_consent = !is_confirmed && json_field::number(preview, "changed_streams") > 0;
  if (is_dry_run || !call.json || needs_consent) {
    const int shown = call.show(preview, retention_change_text);
    if (is_dry_run && !call.json) tell("dry run: nothing was changed\n");
    if (is_dry_run || shown != kDone) co_return shown;
  }
  if (needs_consent) {
    const auto consent =
        call.json ? core::Result<bool>(false) : ask_consent("Change these limits?");
    if (!consent || !*consent) {
      co_return complain(call.command, "nothing was changed; to confirm, add --yes", kUsage);
    }
  }
  if (is_of_stream) request["dry_run"] = false;
  if (!is_of_stream) request["revision"] = json_field::number(preview, "revision");
  CO_TRY(const ApiJson done, co_await post_retention_pages(call, target, request));
  // The count covers only effective limits. A stored setting can change without affecting them.
  std::string outcome = is_of_stream ? "Saved. The stream's effective limits stay the same.\n"
                                     : "No effective limit was changed.\n";
  if (json_field::number(done, "changed_streams") > 0) {
    outcome = "Changed. The nodes delete the records in the background.\n";
  }
  co_return call.show(done, outcome);
}

/// The body of a request of this action, from the flags that the action takes.
core::Result<ApiJson> retention_request(const Flags& flags, const std::string& action) {
  const bool is_edit = action == "set" || action == "unset";
  const bool previews = action == "apply" || (is_edit && flags.is_set("stream"));
  const std::pair<const char*, bool> allowed[] = {{"prefix", action != "show"},
                                                  {"topics", action != "show"},
                                                  {"stream", is_edit},
                                                  {"max-age", action == "set"},
                                                  {"max-bytes", action == "set"}};
  for (const auto& [name, is_allowed] : allowed) {
    if (flags.is_set(name) && !is_allowed) return flags.refuse(name, "does not apply to " + action);
  }
  TRY(const bool is_dry_run, flags.on("dry-run"));
  if (is_dry_run && !previews && (action != "show" || flags.is_typed("dry-run"))) {
    return flags.refuse("dry-run",
                        "does not apply to " + action + (is_edit ? " without --stream" : ""));
  }
  ApiJson request = ApiJson::object();
  TRY(const bool is_for_topics, flags.on("topics"));
  if (is_for_topics) request["topics"] = true;
  if (flags.is_set("stream")) request["stream"] = flags.text("stream");
  if (flags.is_set("prefix")) request["prefix"] = flags.text("prefix");
  if (is_edit && request.size() != 1) {
    return core::fail(core::Errc::invalid,
                      action + " needs one of --prefix, --topics and --stream");
  }
  TRY(const stream::Retention retention, retention_from(flags));
  if (action == "set" && retention.empty()) {
    return core::fail(core::Errc::invalid, "set needs --max-age, --max-bytes or both");
  }
  if (retention.max_age_ms) request["max_age_ms"] = *retention.max_age_ms;
  if (retention.max_bytes) request["max_bytes"] = *retention.max_bytes;
  return request;
}

AdminTask admin_retention(AdminCall& call) {
  const std::string action = call.arguments.at(0).empty() ? "show" : call.arguments.front();
  if (action != "show" && action != "set" && action != "unset" && action != "apply") {
    co_return core::fail(core::Errc::invalid,
                         fmt::format("unknown action '{}': use show, set, unset or apply", action));
  }
  CO_TRY(const ApiJson request, retention_request(call.flags, action));
  if (action == "show") {
    CO_TRY(const ApiJson defaults, co_await call.client.get("/admin/retention"));
    co_return call.show(defaults, retention_defaults_text);
  }
  if (action == "apply")
    co_return co_await preview_and_change(call, "/admin/retention/apply", request);
  if (request.contains("stream")) {
    co_return co_await preview_and_change(call, "/admin/retention/stream", request);
  }
  CO_TRY(const ApiJson defaults, co_await call.client.post("/admin/retention/default", request));
  co_return call.show(defaults, retention_defaults_text(defaults) +
                                    "Existing streams change only with `clouduler admin retention "
                                    "apply`.\n");
}

}  // namespace

CommandSpec admin_retention_command() {
  return {.path = "admin retention",
          .summary = "Show, set or apply the retention of streams and topics",
          .arguments = {"ACTION?"},
          .flags = admin_flags(with_retention_flags(
              {without_variable({"prefix", "PREFIX", "",
                                 "Change or apply the default of streams whose names start with "
                                 "this prefix; / matches all streams"}),
               without_variable({"topics", "", "", "Change or apply the default of Kafka topics"}),
               without_variable({"stream", "NAME", "", "Change one existing stream"}),
               dry_run_flag("Only show what would be deleted"),
               without_variable(yes_flag("Change existing streams without asking"))})),
          .examples =
              "  # Let new chats keep 30 days\n"
              "  clouduler admin retention set --prefix chat/ --max-age 30d\n"
              "  # Let new topics keep a week\n"
              "  clouduler admin retention set --topics --max-age 7d\n"
              "  # See what the defaults would delete of existing chats, and confirm\n"
              "  clouduler admin retention apply --prefix chat/\n"
              "  # Exempt one stream\n"
              "  clouduler admin retention set --stream chat/legal --max-age unlimited\n",
          .run = calls(kStreamAdmin, admin_retention),
          .details =
              "ACTION is show (the default), set, unset or apply. set replaces both limits. A "
              "stream receives the default of its longest matching prefix when it is created. "
              "apply gives existing streams the present defaults, but does not override a stream's "
              "own retention or a topic's configuration. Changes need format level 11."};
}

}  // namespace app
