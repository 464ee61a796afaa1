#include "streams/node/backup_client/backup_routes.h"

#include <fmt/format.h>

#include <algorithm>
#include <nlohmann/json.hpp>
#include <utility>

#include "base/core/encoding/crc32c.h"
#include "base/core/json/json_reader.h"
#include "streams/model/backup/backup_rules.h"

namespace drivers {

using core::Errc;

namespace {

/// Far below the 30 s after which a node ends a backup without requests.
constexpr core::Time kMaxBackupPollPause = std::chrono::seconds(5);
constexpr std::size_t kMaxShownResponseBytes = 300;

core::Error backup_route_error(const ports::AdminResponse& response) {
  const auto body = core::json_or_null<nlohmann::ordered_json>(response.body);
  const bool has_message = body.contains("message") && body["message"].is_string();
  std::string text = has_message ? body["message"].get<std::string>()
                                 : fmt::format("status {} {}", response.status,
                                               response.body.substr(0, kMaxShownResponseBytes));
  // Nodes of earlier releases return 410 for this reason too.
  if (text.ends_with(stream::kBackupSuperseded)) {
    return {
        Errc::conflict,
        fmt::format("this backup has stopped because {}; the newer one reuses the copied objects",
                    stream::kBackupSuperseded)};
  }
  if (response.status == 410) return {Errc::fenced, text};
  if (response.status == 503 || response.status == 429) return {Errc::unavailable, text};
  if (body.contains("error") && body["error"] == "corrupt") return {Errc::corrupt, text};
  if (response.status == 404 || response.status == 405) {
    text +=
        "; check that --admin-endpoint is the admin listener of a node that supports this command";
  }
  return {Errc::conflict, fmt::format("the node returned {}: {}", response.status, text)};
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
  auto response = co_await node_->post(std::move(request));
  if (!response) {
    // A malformed response is no evidence of lost data.
    if (response.error().code == Errc::corrupt) response.error().code = Errc::unknown;
    co_return tl::unexpected(response.error());
  }
  last_status_ = response->status;
  if (response->status != 200) co_return tl::unexpected(backup_route_error(*response));
  if (!response->checksum.empty() &&
      response->checksum != std::to_string(core::crc32c(response->body))) {
    co_return core::fail(Errc::unavailable, "a response was corrupted in transit");
  }
  co_return std::move(response->body);
}

}  // namespace drivers
