#include "streams/node/backup_client/backup_routes.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "streams/model/backup/backup_rules.h"

namespace drivers {

using core::Errc;

namespace {

/// Far below the 30 s after which a node ends a backup without requests.
constexpr core::Time kMaxBackupPollPause = std::chrono::seconds(5);

core::Error backup_route_error(const AdminClient& client, core::Error error) {
  // Nodes of earlier releases return 410 for this reason too.
  if (stream::decode_backup_failure(error.context) == stream::BackupFailure::superseded) {
    return {
        Errc::conflict,
        fmt::format("this backup has stopped because {}; the newer one reuses the copied objects",
                    stream::kBackupSuperseded)};
  }
  if (error.status == 404) return client.unsupported(error.problem()).error();
  const bool is_refusal = error.status != 503 && error.status != 429 &&
                          error.code != Errc::fenced && error.code != Errc::corrupt;
  if (!is_refusal) return error;
  return {Errc::conflict, fmt::format("the node returned {}: {}", error.status, error.context)};
}

}  // namespace

bool is_worth_retrying(const core::Error& error) {
  return error.code == Errc::fenced || error.code == Errc::unknown ||
         error.code == Errc::unavailable;
}

core::Time backup_poll_pause(core::Time waited, core::Time least) {
  return std::clamp(waited / 2, least, kMaxBackupPollPause);
}

ports::Task<core::Result<std::string>> BackupRoutes::post(std::string route, std::string body,
                                                          bool is_binary) {
  ports::AdminRequest request{"/admin/backups/" + route, std::move(body), is_binary};
  auto response = co_await client_.send(std::move(request));
  if (response || response.error().status == 0) co_return response;
  core::Error error = backup_route_error(client_, response.error());
  error.status = response.error().status;
  co_return std::unexpected(std::move(error));
}

}  // namespace drivers
