#include "streams/node/backup_client/backup_session.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <boost/asio/this_coro.hpp>
#include <utility>

#include "base/core/json/json_reader.h"
#include "base/ports/concurrency.h"

namespace drivers {

using core::Errc;
using ports::Task;

namespace {

constexpr core::Time kCutPollInterval = std::chrono::milliseconds(100);
constexpr core::Time kCutReportInterval = std::chrono::seconds(5);
/// The node ends a backup after 30 s without a request.
constexpr core::Time kBackupRenewInterval = std::chrono::seconds(2);
constexpr core::Time kBackupRequestPause = std::chrono::milliseconds(250);
constexpr int kBackupRequestTries = 8;

core::Result<admin::BackupStatus> read_backup_status(const AdminClient& client,
                                                     const std::string& response) {
  auto status = core::read_response<admin::BackupStatus>(core::json_or_null<ApiJson>(response));
  if (!status)
    return client.unsupported("the response is not a backup's status: " + status.error().context);
  if (status->state == "ready" && !status->contents)
    return client.unsupported("the backup is ready, but its status has no contents");
  return status;
}

}  // namespace

Task<core::Result<std::string>> BackupSession::post(std::string action, ApiJson body) {
  const std::string route = fmt::format("{}/{}", backup_, action);
  const std::string text = body.dump();
  for (int tries = 1;; ++tries) {
    if (refusal_ && action != "end") co_return std::unexpected(*refusal_);
    auto response = co_await routes_.post(route, text);
    if (response) co_return response;
    const Errc code = response.error().code;
    if (response.error().status == 409 && code == Errc::conflict) refusal_ = response.error();
    const bool may_pass = code == Errc::unavailable || code == Errc::unknown;
    if (!may_pass || tries == kBackupRequestTries) co_return response;
    co_await setup_.timers.sleep_until(setup_.timers.now() + kBackupRequestPause);
  }
}

Task<core::Result<admin::BackupStatus>> BackupSession::wait_for_cut(core::Time deadline) {
  ports::Timers& timers = setup_.timers;
  const core::Time began = timers.now();
  core::Time next_report = began + kCutReportInterval;
  std::uint64_t uploads = 0;
  const std::string renew = "renew";
  const ApiJson empty = ApiJson::object();
  for (;;) {
    CO_TRY(const std::string response, co_await post(renew, empty));
    CO_TRY(admin::BackupStatus status, read_backup_status(routes_.client(), response));
    if (status.state == "ready") co_return status;
    const core::Time now = timers.now();
    if (status.uploads > uploads) {
      uploads = status.uploads;
      deadline = std::max(deadline, now + setup_.timeout);
      setup_.on_progress();
    }
    const std::string nodes = fmt::format("[{}]", fmt::join(status.pending_nodes, ","));
    if (now >= deadline) {
      co_return core::fail(Errc::fenced,
                           fmt::format("nodes {} did not upload their records within --timeout; "
                                       "check their server logs and the object store",
                                       nodes));
    }
    if (now >= next_report) {
      setup_.on_notice(fmt::format("waiting for nodes {} to upload their records", nodes));
      next_report = now + kCutReportInterval;
    }
    const core::Time wake =
        std::min(deadline, now + backup_poll_pause(now - began, kCutPollInterval));
    co_await timers.sleep_until(wake);
  }
}

Task<core::Result<BackupInput>> BackupSession::begin(std::string location, std::uint64_t run,
                                                     bool skips_wals, core::Time deadline) {
  const admin::BeginBackupRequest request{.location = location,
                                          .run = run,
                                          .allow_truncated_streams = true,
                                          .skip_unrecovered_wals = skips_wals};
  const std::string route = "begin";
  const std::string text =
      core::json_of(request).dump(-1, ' ', false, ApiJson::error_handler_t::replace);
  CO_TRY(const std::string response, co_await routes_.post(route, text));
  CO_TRY(const admin::BackupStatus begun, read_backup_status(routes_.client(), response));
  backup_ = begun.backup;
  CO_TRY(const admin::BackupStatus status, co_await wait_for_cut(deadline));
  const auto executor = co_await ports::asio::this_coro::executor;
  ports::spawn(executor, keep_renewing(shared_from_this()));
  BackupInput input;
  for (const std::uint64_t id : status.contents->truncated_streams)
    input.truncated.push_back(core::StreamId{id});
  input.began_ms = status.began_at_ms;
  const std::string action = "snapshot";
  for (std::uint64_t part = 0; part < status.contents->snapshot_parts; ++part) {
    const ApiJson which = core::json_of(admin::SnapshotPartRequest{.part = part});
    CO_TRY(std::string bytes, co_await post(action, which));
    input.snapshot.push_back(std::move(bytes));
    setup_.on_progress();
  }
  input.read = [self = shared_from_this()](core::ObjectId object, std::uint64_t position,
                                           std::uint64_t length) {
    return self->read_object(object, position, length);
  };
  co_return input;
}

Task<core::Result<std::string>> BackupSession::read_object(core::ObjectId object,
                                                           std::uint64_t position,
                                                           std::uint64_t length) {
  const std::string action = "object";
  const ApiJson range = core::json_of(
      admin::ObjectRangeRequest{.object = raw(object), .position = position, .length = length});
  auto bytes = co_await post(action, range);
  if (!bytes || bytes->size() == length) co_return bytes;
  co_return core::fail(Errc::unavailable,
                       fmt::format("the node returned {} bytes of object {} instead of {}",
                                   bytes->size(), raw(object), length));
}

/// A failure needs no handling here: the next read reports it, and without one it does no harm.
Task<void> BackupSession::keep_renewing(std::shared_ptr<BackupSession> self) {
  const std::string action = "renew";
  const ApiJson empty = ApiJson::object();
  for (;;) {
    co_await self->setup_.timers.sleep_until(self->setup_.timers.now() + kBackupRenewInterval);
    if (self->has_ended_) co_return;
    (void)co_await self->post(action, empty);
  }
}

Task<core::Result<void>> BackupSession::end(std::optional<stream::BackupSummary> completed,
                                            std::vector<stream::RepositoryProblem> damaged) {
  constexpr std::size_t kMaxNamedObjects = 32;  // The body must fit into 8 KiB.
  has_ended_ = true;
  if (backup_ == 0) co_return core::Result<void>();
  admin::EndBackupRequest request;
  if (completed) request.completed = {.id = completed->id, .bytes = completed->bytes};
  damaged.resize(std::min(damaged.size(), kMaxNamedObjects));
  if (!damaged.empty()) request.damaged_objects.emplace();
  for (const auto& [name, reason] : damaged) request.damaged_objects->push_back(name);
  const ApiJson body = core::json_of(request);
  const std::string action = "end";
  CO_TRY_VOID(co_await post(action, body));
  co_return core::Result<void>();
}

}  // namespace drivers
