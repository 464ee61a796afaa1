#include <fmt/format.h>

#include <array>
#include <optional>
#include <utility>

#include "base/core/encoding/codec.h"
#include "base/core/encoding/crc32c.h"
#include "base/core/encoding/number.h"
#include "base/ports/concurrency.h"
#include "streams/http/routes/admin_sections.h"
#include "streams/model/backup/backup_rules.h"
#include "streams/node/backup/backup_coordinator.h"

namespace drivers {
namespace {

using BytesTask = ports::Task<core::Result<core::Bytes>>;

// Enough for the longest location with every byte escaped.
constexpr std::size_t kMaxBackupBody = 8 * stream::kMaxBackupTextBytes;

/// The client retries a 503, begins a new attempt after a 410, and stops after other errors.
constexpr auto kBackupErrors = std::to_array<http::ErrorStatus>({
    {core::Errc::fenced, 410, "backup_failed"},
    {core::Errc::full, 409, "conflict"},
    {core::Errc::corrupt, 500},
    {core::Errc::unknown, 503, "unavailable"},
    {core::Errc::limit, 503, "unavailable"},
    {core::Errc::elsewhere, 503, "unavailable"},
});

constexpr std::string_view kBinary = "@application/octet-stream";

http::RouteDetails backup_details(std::string_view request, std::string_view response) {
  // The check for cross-origin requests accepts a body that is not JSON only with this header.
  const std::string_view headers = request == kBinary ? "{X-Clouduler:'1'}" : "";
  return {.headers = headers, .request = request, .response = response, .errors = kBackupErrors};
}

core::Result<std::uint64_t> number_field(const AdminJson& body, const char* name) {
  const auto found = body.find(name);
  if (found != body.end() && found->is_number_unsigned()) return found->get<std::uint64_t>();
  return core::fail(core::Errc::invalid,
                    fmt::format("the body needs the field '{}' with a non-negative integer", name));
}

core::Result<std::string> text_field(const AdminJson& body, const char* name) {
  const auto found = body.find(name);
  if (found != body.end() && found->is_string()) return found->get<std::string>();
  return core::fail(core::Errc::invalid,
                    fmt::format("the body needs the field '{}' with a string", name));
}

core::Result<bool> flag_field(const AdminJson& body, const char* name) {
  const auto found = body.find(name);
  if (found == body.end()) return false;
  if (found->is_boolean()) return found->get<bool>();
  return core::fail(core::Errc::invalid, fmt::format("the field '{}' must be true or false", name));
}

template <class Message>
core::Result<Message> parse_message(const std::string& text) {
  auto message = core::decoded<Message>(text);
  if (message) return message;
  return core::fail(core::Errc::invalid, "malformed body: " + message.error().context);
}

core::Result<std::optional<StoredBackup>> parse_stored(const AdminJson& body) {
  const auto completed = body.find("completed");
  if (completed == body.end() || completed->is_null()) return std::optional<StoredBackup>();
  StoredBackup stored;
  TRY(stored.id, text_field(*completed, "id"));
  TRY(stored.bytes, number_field(*completed, "bytes"));
  return std::optional<StoredBackup>(std::move(stored));
}

JsonResult backup_status_json(const core::Result<BackupStatus>& status) {
  if (!status) return tl::unexpected(status.error());
  AdminJson pending = AdminJson::array();
  for (const core::NodeId node : status->pending) pending.push_back(core::raw(node));
  AdminJson json{{"backup", core::raw(status->backup)},
                 {"state", status->contents ? "ready" : "cutting"},
                 {"node", core::raw(status->node)},
                 {"began_at_ms", status->began_ms},
                 {"renew_within_ms", kBackupRenewal.count()},
                 {"pending_nodes", std::move(pending)},
                 {"uploads", status->uploads}};
  if (const std::optional<BackupContents>& contents = status->contents) {
    json["snapshot_parts"] = contents->snapshot_parts;
    json["snapshot_bytes"] = contents->snapshot_bytes;
    json["streams"] = contents->streams;
    json["objects"] = contents->objects;
    json["object_bytes"] = contents->object_bytes;
    json["truncated_streams"] = contents->truncated;
  }
  return json;
}

JsonResult get_backups(AdminParts& parts, JsonRequest& /*request*/) {
  const stream::ViewPtr view = parts.backups->view();
  AdminJson running = AdminJson::array();
  for (const auto& [index, backup] : view->backups.running) {
    if (!view->nodes.is_live(backup.coordinator)) continue;
    running.push_back(AdminJson{{"backup", core::raw(index)},
                                {"began_at_ms", backup.began_ms},
                                {"node", core::raw(backup.coordinator.node)}});
  }
  AdminJson completed = AdminJson::array();
  for (auto one = view->backups.completed.rbegin(); one != view->backups.completed.rend(); ++one) {
    completed.push_back(AdminJson{{"id", one->id},
                                  {"location", one->location},
                                  {"began_at_ms", one->began_ms},
                                  {"ended_at_ms", one->ended_ms},
                                  {"streams", one->streams},
                                  {"bytes", one->bytes}});
  }
  const std::optional<core::WallMs> age_ms = stream::backup_age_ms(*view, parts.backups->now_ms());
  AdminJson json{{"running", std::move(running)},
                 {"completed", std::move(completed)},
                 {"age_ms", age_ms ? AdminJson(*age_ms) : AdminJson(nullptr)}};
  return json;
}

core::Index backup_in(const JsonRequest& request) {
  return core::Index{core::parse_number<std::uint64_t>(request.parameters[0]).value_or(0)};
}

/// Runs `task` on the logic thread, and computes the checksum on the connection's thread.
ports::Task<void> respond_with_bytes(AdminParts& parts, RouteCall call, BytesTask task) {
  const auto bytes = co_await ports::run_on(parts.logic, std::move(task));
  if (!bytes) co_return call.fail(bytes.error());
  core::HttpResponse response;
  response.headers.add("Content-Type", "application/octet-stream");
  response.headers.add("Cache-Control", "no-store");
  response.headers.add("Clouduler-Crc32c", std::to_string(core::crc32c(bytes->view())));
  response.body.push_back(*bytes);
  call.exchange.respond(std::move(response));
}

/// Adapts a coroutine that takes JSON and returns bytes.
template <BytesTask (*kHandler)(BackupCoordinator&, const JsonRequest&)>
ports::Task<void> binary(AdminParts& parts, RouteCall call) {
  const auto request = call.json_request();
  if (!request) co_return call.fail(request.error());
  co_await respond_with_bytes(parts, call, kHandler(*parts.backups, *request));
}

JsonTask post_begin(AdminParts& parts, JsonRequest& request) {
  const AdminJson& body = request.body;
  CO_TRY(const std::string location, text_field(body, "location"));
  BackupRequester requester;
  if (body.contains("run")) {
    CO_TRY(requester.run, number_field(body, "run"));
  }
  CO_TRY(requester.allows_truncated_streams, flag_field(body, "allow_truncated_streams"));
  CO_TRY(requester.skips_unrecovered_wals, flag_field(body, "skip_unrecovered_wals"));
  co_return backup_status_json(co_await parts.backups->begin(location, requester));
}

JsonResult post_renew(AdminParts& parts, JsonRequest& request) {
  return backup_status_json(parts.backups->renew(backup_in(request)));
}

BytesTask post_snapshot(BackupCoordinator& backups, const JsonRequest& request) {
  CO_TRY(const std::uint64_t part, number_field(request.body, "part"));
  co_return backups.snapshot_part(backup_in(request), part);
}

BytesTask post_object(BackupCoordinator& backups, const JsonRequest& request) {
  CO_TRY(const std::uint64_t id, number_field(request.body, "object"));
  CO_TRY(const std::uint64_t position, number_field(request.body, "position"));
  CO_TRY(const std::uint64_t length, number_field(request.body, "length"));
  const core::ObjectId object{id};
  co_return co_await backups.read_object(backup_in(request), object, position, length);
}

JsonTask post_end(AdminParts& parts, JsonRequest& request) {
  CO_TRY(const auto stored, parse_stored(request.body));
  co_return done_json(co_await parts.backups->end(backup_in(request), stored));
}

BytesTask post_scan(BackupCoordinator& backups, const JsonRequest& request) {
  CO_TRY(const std::uint64_t id, number_field(request.body, "object"));
  const core::ObjectId from{id};
  CO_TRY(const auto scan, co_await backups.repairer().scan(from));
  co_return core::Bytes(core::encoded(scan));
}

JsonTask receive_chunk(BackupCoordinator& backups, const stream::RepairChunk& chunk) {
  co_return done_json(backups.repairer().receive(chunk));
}

ports::Task<void> post_upload(AdminParts& parts, RouteCall call) {
  const auto chunk = parse_message<stream::RepairChunk>(call.exchange.request().body);
  if (!chunk) co_return call.fail(chunk.error());
  const auto done = co_await ports::run_on(parts.logic, receive_chunk(*parts.backups, *chunk));
  call.respond(done);
}

BytesTask apply_order(BackupCoordinator& backups, const stream::RepairOrder& order) {
  CO_TRY(const auto remaining, co_await backups.repairer().apply(order));
  co_return core::Bytes(core::encoded(remaining));
}

ports::Task<void> post_apply(AdminParts& parts, RouteCall call) {
  const auto order = parse_message<stream::RepairOrder>(call.exchange.request().body);
  if (!order) co_return call.fail(order.error());
  co_await respond_with_bytes(parts, call, apply_order(*parts.backups, *order));
}

}  // namespace

// A backup exposes all records and token hashes. Every route that returns its data is a POST, which
// OperatorHandler refuses from any other web origin, even one that --admin-origin allows to read.
AdminSection backup_section() {
  // clang-format off
  return {"Backups", {
    {http::kRead, "/admin/backups", http::kViewer, http::kNoBody, get_backups,
     "Lists the running backups, and the newest 20 completed ones, newest first. `age_ms` counts "
     "from the start of the newest completed backup.",
     {.response = R"({running:[{backup:int, began_at_ms:int, node:int}], completed:[{id:str,
        location:str, began_at_ms:int, ended_at_ms:int, streams:int, bytes:int}],
        age_ms:int|null})"}},
    {http::kPost, "/admin/backups/begin", http::kAdmin, kMaxBackupBody, post_begin,
     "Begins a backup. `location` has at most 1,024 bytes. All attempts of one client share a "
     "`run`.",
     backup_details(R"({location:str, run?:uint, allow_truncated_streams?:bool,
       skip_unrecovered_wals?:bool})", "BackupStatus")},
    {http::kPost, "/admin/backups/{backup:int}/renew", http::kAdmin, kMaxBackupBody, post_renew,
     "Keeps the backup alive, and returns its status.", backup_details("{}", "BackupStatus")},
    {http::kPost, "/admin/backups/{backup:int}/snapshot", http::kAdmin, kMaxBackupBody,
     binary<post_snapshot>, "Returns one encoded part of the snapshot. Parts count from 0.",
     backup_details("{part:uint}", kBinary)},
    {http::kPost, "/admin/backups/{backup:int}/object", http::kAdmin, kMaxBackupBody,
     binary<post_object>, "Returns a range of a data object, of at most 8 MiB.",
     backup_details("{object:uint, position:uint, length:uint}", kBinary)},
    {http::kPost, "/admin/backups/{backup:int}/end", http::kAdmin, kMaxBackupBody, post_end,
     "Ends the backup, or abandons it if `completed` is missing. `id` has at most 128 bytes.",
     backup_details("{completed?:{id:str, bytes:uint}|null}", "{done:bool}")},
  }};
  // clang-format on
}

AdminSection repair_section() {
  // clang-format off
  return {"Repair", {
    {http::kPost, "/admin/backups/repair/scan", http::kAdmin, kMaxBackupBody, binary<post_scan>,
     "Looks for damaged data objects, starting at the ID `object`.",
     backup_details("{object:uint}", kBinary)},
    {http::kPost, "/admin/backups/repair/upload", http::kAdmin, http::kListenerLimit, post_upload,
     "Receives a part of the replacement for a damaged object.",
     backup_details(kBinary, "{done:bool}")},
    {http::kPost, "/admin/backups/repair/apply", http::kAdmin, http::kListenerLimit, post_apply,
     "Repairs a damaged object from the uploaded replacement.", backup_details(kBinary, kBinary)},
  }};
  // clang-format on
}

}  // namespace drivers
