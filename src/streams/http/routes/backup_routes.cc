#include <array>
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

constexpr const char* kBinary = "application/octet-stream";

// The check for cross-origin requests accepts a body that is not JSON only with this header.
constexpr const char* kBinaryHeaders = "{X-Clouduler:'1'}";

template <class Message>
core::Result<Message> parse_message(const std::string& text) {
  auto message = core::decoded<Message>(text);
  if (message) return message;
  return core::fail(core::Errc::invalid, "malformed body: " + message.error().context);
}

admin::RecordedBackups get_backups(AdminParts& parts) {
  const stream::ViewPtr view = parts.backups->view();
  admin::RecordedBackups list{.age_ms = stream::backup_age_ms(*view, parts.backups->now_ms())};
  for (const auto& [index, backup] : view->backups.running) {
    if (!view->nodes.is_live(backup.coordinator)) continue;
    list.running.push_back({.backup = raw(index),
                            .began_at_ms = backup.began_ms,
                            .node = raw(backup.coordinator.node)});
  }
  for (auto one = view->backups.completed.rbegin(); one != view->backups.completed.rend(); ++one) {
    list.completed.push_back({.id = one->id,
                              .location = one->location,
                              .began_at_ms = one->began_ms,
                              .ended_at_ms = one->ended_ms,
                              .streams = one->streams,
                              .bytes = one->bytes});
  }
  return list;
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

template <auto kHandler>
ports::Task<void> serve_binary(AdminParts& parts, RouteCall call) {
  auto request = call.json_request();
  if (!request) co_return call.fail(request.error());
  const auto body = read_body<typename SignatureOf<kHandler>::Request>(std::move(request->body));
  if (body) {
    co_await respond_with_bytes(parts, call, kHandler(*parts.backups, backup_in(*request), *body));
  } else {
    call.fail(body.error());
  }
}

/// Like typed(), for a coroutine that takes a backup's number and a message, and returns bytes.
template <auto kHandler>
Route<AdminParts>::Handler binary() {
  return {serve_binary<kHandler>, SignatureOf<kHandler>::request(), kBinary};
}

ports::Task<core::Result<admin::BackupStatus>> post_begin(AdminParts& parts,
                                                          admin::BeginBackupRequest body) {
  return parts.backups->begin(std::move(body));
}

core::Result<admin::BackupStatus> post_renew(AdminParts& parts, const JsonRequest& request,
                                             http::IgnoredFields /*body*/) {
  return parts.backups->renew(backup_in(request));
}

BytesTask post_snapshot(BackupCoordinator& backups, core::Index backup,
                        admin::SnapshotPartRequest body) {
  co_return backups.snapshot_part(backup, body.part);
}

BytesTask post_object(BackupCoordinator& backups, core::Index backup,
                      admin::ObjectRangeRequest body) {
  const core::ObjectId object{body.object};
  co_return co_await backups.read_object(backup, object, body.position, body.length);
}

ports::Task<core::Result<void>> post_end(AdminParts& parts, const JsonRequest& request,
                                         admin::EndBackupRequest body) {
  return parts.backups->end(backup_in(request), std::move(body));
}

BytesTask post_scan(BackupCoordinator& backups, core::Index /*backup*/,
                    admin::RepairScanRequest body) {
  const core::ObjectId from{body.object};
  CO_TRY(const auto scan, co_await backups.repairer().scan(from));
  co_return core::Bytes(core::encoded(scan));
}

JsonTask receive_chunk(BackupCoordinator& backups, const stream::RepairChunk& chunk) {
  co_return response_json(backups.repairer().receive(chunk));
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
    {http::kRead, "/admin/backups", http::kViewer, http::kNoBody, typed<get_backups>(),
     "Lists the running backups, and the newest 20 completed ones, newest first. `age_ms` counts "
     "from the start of the newest completed backup."},
    {http::kPost, "/admin/backups/begin", http::kAdmin, kMaxBackupBody, typed<post_begin>(),
     "Begins a backup. `location` has at most 1,024 bytes. All attempts of one client share a "
     "`run`.",
     {.errors = kBackupErrors}},
    {http::kPost, "/admin/backups/{backup:int}/renew", http::kAdmin, kMaxBackupBody,
     typed<post_renew>(),
     "Keeps the backup alive, and returns its status.", {.errors = kBackupErrors}},
    {http::kPost, "/admin/backups/{backup:int}/snapshot", http::kAdmin, kMaxBackupBody,
     binary<post_snapshot>(), "Returns one encoded part of the snapshot. Parts count from 0.",
     {.errors = kBackupErrors}},
    {http::kPost, "/admin/backups/{backup:int}/object", http::kAdmin, kMaxBackupBody,
     binary<post_object>(), "Returns a range of a data object, of at most 8 MiB.",
     {.errors = kBackupErrors}},
    {http::kPost, "/admin/backups/{backup:int}/end", http::kAdmin, kMaxBackupBody,
     typed<post_end>(),
     "Ends the backup, or abandons it if `completed` is missing. `id` has at most 128 bytes. "
     "The node checks the `damaged_objects` itself.",
     {.errors = kBackupErrors}},
  }};
  // clang-format on
}

AdminSection repair_section() {
  // clang-format off
  return {"Repair", {
    {http::kPost, "/admin/backups/repair/scan", http::kAdmin, kMaxBackupBody, binary<post_scan>(),
     "Looks for damaged data objects, starting at the ID `object`.",
     {.errors = kBackupErrors}},
    {http::kPost, "/admin/backups/repair/upload", http::kAdmin, http::kListenerLimit, post_upload,
     "Receives a part of the replacement for a damaged object.",
     {.headers = kBinaryHeaders, .request = kBinary, .response = core::kTypeOf<http::Done>,
      .errors = kBackupErrors}},
    {http::kPost, "/admin/backups/repair/apply", http::kAdmin, http::kListenerLimit, post_apply,
     "Repairs a damaged object from the uploaded replacement.",
     {.headers = kBinaryHeaders, .request = kBinary, .response = kBinary, .errors = kBackupErrors}},
  }};
  // clang-format on
}

}  // namespace drivers
