#include "streams/cli/backup/backup_session.h"

#include <fmt/format.h>

#include <boost/asio/co_spawn.hpp>
#include <boost/asio/detached.hpp>
#include <utility>

#include "base/cli/tell.h"
#include "base/core/encoding/crc32c.h"
#include "base/core/json/json_reader.h"

namespace app {

using core::Errc;
using ports::Task;

namespace {

constexpr core::Time kCutPollInterval = std::chrono::milliseconds(100);
constexpr core::Time kCutReportInterval = std::chrono::seconds(5);
/// Longer than a node timeout: the cut normally fails by itself if a node is dead.
constexpr core::Time kCutTimeout = std::chrono::minutes(10);
/// The node ends a backup after 30 s without a request.
constexpr core::Time kBackupRenewInterval = std::chrono::seconds(2);
constexpr core::Time kBackupRequestPause = std::chrono::milliseconds(250);
constexpr int kBackupRequestTries = 8;
constexpr std::size_t kMaxBackupResponseBytes = 256u << 20;

std::uint64_t status_number(const nlohmann::ordered_json& status, const char* name) {
  const auto found = status.find(name);
  return found != status.end() && found->is_number_unsigned() ? found->get<std::uint64_t>() : 0;
}

core::Error backup_route_error(const adapters::HttpAnswer& answer) {
  const auto body = core::json_or_null<nlohmann::ordered_json>(answer.body);
  const bool has_message = body.contains("message") && body["message"].is_string();
  std::string text = has_message ? body["message"].get<std::string>() : describe(answer);
  if (answer.status == 410) return {Errc::fenced, text};
  if (answer.status == 503 || answer.status == 429) return {Errc::unavailable, text};
  if (answer.status == 404 || answer.status == 405) {
    text += "; check that --admin-endpoint is the admin listener of a node that supports backups";
  }
  return {Errc::conflict, fmt::format("the node returned {}: {}", answer.status, text)};
}

}  // namespace

BackupSession::BackupSession(ports::asio::any_io_executor executor, Endpoints node,
                             ports::Timers& timers)
    : executor_(std::move(executor)), node_(std::move(node)), timers_(timers) {}

Task<core::Result<std::string>> BackupSession::post_once(std::string target, std::string body) {
  if (idle_clients_.empty()) {
    adapters::HttpClientOptions options;
    options.max_body = kMaxBackupResponseBytes;
    idle_clients_.push_back(std::make_unique<StreamClient>(executor_, node_, std::move(options)));
  }
  std::unique_ptr<StreamClient> client = std::move(idle_clients_.back());
  idle_clients_.pop_back();
  HeaderList headers;
  headers.emplace_back("Content-Type", "application/json");
  CO_TRY(adapters::HttpAnswer answer,
         co_await client->call(core::HttpMethod::post, std::move(target), std::move(headers),
                               std::move(body)));
  idle_clients_.push_back(std::move(client));
  has_reached_node_ = true;
  if (answer.status != 200) co_return tl::unexpected(backup_route_error(answer));
  const std::string checksum = field_of(answer, "Clouduler-Crc32c");
  if (!checksum.empty() && checksum != std::to_string(core::crc32c(answer.body))) {
    co_return core::fail(Errc::unavailable, "a response was corrupted in transit");
  }
  co_return std::move(answer.body);
}

Task<core::Result<std::string>> BackupSession::post(std::string action, Json body) {
  const std::string target = fmt::format("/admin/backups/{}/{}", backup_, action);
  const std::string text = body.dump();
  for (int tries = 1;; ++tries) {
    auto response = co_await post_once(target, text);
    const bool may_pass = !response && (response.error().code == Errc::unavailable ||
                                        response.error().code == Errc::unknown);
    if (!may_pass || tries == kBackupRequestTries) co_return response;
    co_await timers_.sleep_until(timers_.now() + kBackupRequestPause);
  }
}

Task<core::Result<BackupSession::Json>> BackupSession::wait_for_cut() {
  const core::Time deadline = timers_.now() + kCutTimeout;
  core::Time next_report = timers_.now() + kCutReportInterval;
  const std::string renew = "renew";
  const Json empty = Json::object();
  for (;;) {
    CO_TRY(const std::string response, co_await post(renew, empty));
    Json status = core::json_or_null<Json>(response);
    if (!status.is_object()) co_return core::fail(Errc::conflict, "the response is not JSON");
    if (status["state"] == "ready") co_return status;
    const std::string nodes = status["pending_nodes"].dump();
    if (timers_.now() >= deadline) {
      co_return core::fail(Errc::fenced, fmt::format("nodes {} did not upload their records; check "
                                                     "their server logs and the object store",
                                                     nodes));
    }
    if (timers_.now() >= next_report) {
      tell("waiting for nodes {} to upload their records\n", nodes);
      next_report = timers_.now() + kCutReportInterval;
    }
    co_await timers_.sleep_until(timers_.now() + kCutPollInterval);
  }
}

Task<core::Result<drivers::BackupInput>> BackupSession::begin(std::string location) {
  const Json request = {{"location", location}};
  const std::string target = "/admin/backups/begin";
  const std::string text = request.dump(-1, ' ', false, Json::error_handler_t::replace);
  CO_TRY(const std::string response, co_await post_once(target, text));
  backup_ = status_number(core::json_or_null<Json>(response), "backup");
  if (backup_ == 0) {
    co_return core::fail(Errc::conflict,
                         "the response is not a backup's status; check that --admin-endpoint is "
                         "the node's admin listener");
  }
  CO_TRY(const Json status, co_await wait_for_cut());
  ports::asio::co_spawn(executor_, keep_renewing(shared_from_this()), ports::asio::detached);
  drivers::BackupInput input;
  input.began_ms = static_cast<core::WallMs>(status_number(status, "began_at_ms"));
  const std::string action = "snapshot";
  for (std::uint64_t part = 0; part < status_number(status, "snapshot_parts"); ++part) {
    const Json which = {{"part", part}};
    CO_TRY(std::string bytes, co_await post(action, which));
    input.snapshot.push_back(std::move(bytes));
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
  const Json range = {{"object", raw(object)}, {"position", position}, {"length", length}};
  auto bytes = co_await post(action, range);
  if (!bytes || bytes->size() == length) co_return bytes;
  co_return core::fail(Errc::unavailable,
                       fmt::format("the node returned {} bytes of object {} instead of {}",
                                   bytes->size(), raw(object), length));
}

/// A failure needs no handling here: the next read reports it, and without one it does no harm.
Task<void> BackupSession::keep_renewing(std::shared_ptr<BackupSession> self) {
  const std::string action = "renew";
  const Json empty = Json::object();
  for (;;) {
    co_await self->timers_.sleep_until(self->timers_.now() + kBackupRenewInterval);
    if (self->has_ended_) co_return;
    (void)co_await self->post(action, empty);
  }
}

Task<core::Result<void>> BackupSession::end(std::optional<stream::BackupSummary> completed) {
  has_ended_ = true;
  if (backup_ == 0) co_return core::Result<void>();
  Json body = Json::object();
  if (completed) body["completed"] = {{"id", completed->id}, {"bytes", completed->bytes}};
  const std::string action = "end";
  CO_TRY_VOID(co_await post(action, body));
  co_return core::Result<void>();
}

}  // namespace app
