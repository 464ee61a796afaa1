#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <functional>
#include <type_traits>
#include <utility>

#include "base/cli/client/admin_call.h"
#include "base/cli/client/admin_table.h"
#include "base/cli/tell.h"
#include "base/cli/terminal.h"
#include "base/core/encoding/duration.h"
#include "streams/cli/retention_flags.h"
#include "streams/cli/stream_commands.h"
#include "streams/protocol/admin/retention.h"

namespace app {
namespace {

// These two return a limit as the flags take it.

std::string max_age_text(const stream::Retention& limits) {
  constexpr std::uint64_t kDayMs = 86'400'000;
  if (limits.max_age_ms.value_or(0) <= 0) return "unlimited";
  const auto age = static_cast<std::uint64_t>(*limits.max_age_ms);
  return age % kDayMs == 0 ? fmt::format("{}d", age / kDayMs) : core::duration_text(age);
}

std::string max_bytes_text(const stream::Retention& limits) {
  return limits.max_bytes > 0 ? std::to_string(*limits.max_bytes) : "unlimited";
}

std::string retention_defaults_text(const Reply<admin::RetentionDefaults>& defaults) {
  ApiJson rows = ApiJson::array();
  const auto add = [&rows](const std::string& scope, const stream::Retention& limits) {
    rows.push_back({{"default_for", scope},
                    {"max_age", max_age_text(limits)},
                    {"max_bytes", max_bytes_text(limits)}});
  };
  add("topics", defaults.topics);
  for (const auto& one : defaults.prefixes) add(fmt::format("prefix '{}'", one.prefix), one.limits);
  return admin_table(rows);
}

std::string retention_change_text(const admin::RetentionChange& change) {
  const std::uint64_t changed = change.changed_streams;
  if (changed == 0) {
    return "No stream's limits change. Topics that are only compacted have none.\n";
  }
  const auto transition = [](const std::string& before, const std::string& after) {
    return before == after ? after : before + " -> " + after;
  };
  ApiJson rows = ApiJson::array();
  bool has_age = false;
  for (const admin::StreamRetentionChange& one : change.streams) {
    ApiJson& row = rows.emplace_back(core::json_of(one));
    row["kind"] = one.is_partition ? "partition" : "stream";
    row["max_age"] = transition(max_age_text(one.previous), max_age_text(one.limits));
    row["max_bytes"] = transition(max_bytes_text(one.previous), max_bytes_text(one.limits));
    has_age = has_age || one.limits.max_age_ms.has_value();
  }
  return table_of(rows, {"stream", "kind", "max_age", "max_bytes", "deleted_records",
                         "deleted_bytes", "remaining_records"}) +
         (changed > rows.size() ? fmt::format("and {} more\n", changed - rows.size()) : "") +
         fmt::format(
             "Streams with new limits: {}. Of these, {} lose about {} records ({} bytes) now.\n",
             changed, change.shortened_streams, change.deleted_records, change.deleted_bytes) +
         (has_age
              ? "The remaining records may be just as old. All are deleted within about max_age.\n"
              : "");
}

using RetentionTask = ports::Task<core::Result<Reply<admin::RetentionChange>>>;

RetentionTask send_retention_change(AdminCall& call, admin::StreamRetentionRequest request) {
  CO_TRY(auto change,
         co_await call.client.post<admin::RetentionChange>("/admin/retention/stream", request));
  change.json.erase("next");
  co_return change;
}

/// Sends the request for each page of streams, and adds up the responses.
RetentionTask send_retention_change(AdminCall& call, admin::ApplyRetentionRequest request) {
  const std::string target = "/admin/retention/apply";
  CO_TRY(auto sum, co_await call.client.post<admin::RetentionChange>(target, request));
  while (sum.next) {
    request.from = sum.next;
    CO_TRY(const auto page, co_await call.client.post<admin::RetentionChange>(target, request));
    sum.changed_streams += page.changed_streams;
    sum.shortened_streams += page.shortened_streams;
    sum.deleted_records += page.deleted_records;
    sum.deleted_bytes += page.deleted_bytes;
    sum.streams.insert(sum.streams.end(), page.streams.begin(), page.streams.end());
    std::ranges::stable_sort(sum.streams, std::greater(),
                             &admin::StreamRetentionChange::deleted_bytes);
    sum.streams.resize(std::min(sum.streams.size(), admin::kMaxListedRetentions));
    sum.next = page.next;
    sum.json.update(core::json_of<admin::RetentionChange>(sum));
  }
  sum.json.erase("next");
  co_return sum;
}

/// Shows what the request would delete, and carries it out if the operator agrees.
template <class Request>
AdminTask preview_and_change(AdminCall& call, Request request) {
  constexpr bool kIsOfStream = std::is_same_v<Request, admin::StreamRetentionRequest>;
  CO_TRY(const bool is_dry_run, call.flags.on("dry-run"));
  CO_TRY(const bool is_confirmed, call.flags.consent("yes"));
  if constexpr (kIsOfStream) request.dry_run = true;
  CO_TRY(const auto preview, co_await send_retention_change(call, request));
  const bool needs_consent = !is_confirmed && preview.changed_streams > 0;
  if (is_dry_run || !call.json || needs_consent) {
    const int shown = call.show(preview, retention_change_text(preview));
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
  if constexpr (kIsOfStream) {
    request.dry_run = false;
  } else {
    request.revision = preview.revision;
  }
  CO_TRY(const auto done, co_await send_retention_change(call, request));
  // The count covers only effective limits. A stored setting can change without affecting them.
  std::string outcome = kIsOfStream ? "Saved. The stream's effective limits stay the same.\n"
                                    : "No effective limit was changed.\n";
  if (done.changed_streams > 0) {
    outcome = "Changed. The nodes delete the records in the background.\n";
  }
  co_return call.show(done, outcome);
}

/// Checks the flags of the action, and returns the scope and the limits that they specify.
core::Result<admin::DefaultRetentionRequest> retention_request(const Flags& flags,
                                                               const std::string& action) {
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
  admin::DefaultRetentionRequest request;
  TRY(request.topics, flags.on("topics"));
  if (flags.is_set("prefix")) request.prefix = flags.text("prefix");
  const std::array<bool, 3> scopes{request.topics, flags.is_set("prefix"), flags.is_set("stream")};
  if (is_edit && std::ranges::count(scopes, true) != 1) {
    return core::fail(core::Errc::invalid,
                      action + " needs one of --prefix, --topics and --stream");
  }
  TRY(request.limits, retention_from(flags));
  if (action == "set" && request.limits.empty()) {
    return core::fail(core::Errc::invalid, "set needs --max-age, --max-bytes or both");
  }
  return request;
}

AdminTask admin_retention(AdminCall& call) {
  const std::string action = call.arguments.at(0).empty() ? "show" : call.arguments.front();
  if (action != "show" && action != "set" && action != "unset" && action != "apply") {
    co_return core::fail(core::Errc::invalid,
                         fmt::format("unknown action '{}': use show, set, unset or apply", action));
  }
  CO_TRY(const auto request, retention_request(call.flags, action));
  if (action == "show")
    co_return co_await get_and_show(call, "/admin/retention", retention_defaults_text);
  if (action == "apply") {
    const admin::ApplyRetentionRequest apply{.prefix = request.prefix, .topics = request.topics};
    co_return co_await preview_and_change(call, apply);
  }
  if (call.flags.is_set("stream")) {
    const admin::StreamRetentionRequest edit{.stream = call.flags.text("stream"),
                                             .limits = request.limits};
    co_return co_await preview_and_change(call, edit);
  }
  CO_TRY(const auto defaults,
         co_await call.client.post<admin::RetentionDefaults>("/admin/retention/default", request));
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
