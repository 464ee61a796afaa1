#include "containers/service/api/file_request.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <utility>

#include "base/core/encoding/base64.h"
#include "containers/model/state/files.h"
#include "containers/model/state/names.h"
#include "containers/model/volume_backups/backup_settings.h"

namespace drivers {
namespace {

using core::Errc;
using core::fail;

core::Result<container::PutFile> read_file_request(container::FileKey file, const ApiJson& asked,
                                                   const container::SecretBox& secrets) {
  if (!container::is_service_name(file.name)) {
    return fail(Errc::invalid,
                fmt::format("invalid name '{}': use at most 63 letters, digits, '.', '-' and '_'",
                            file.name));
  }
  const bool is_sound =
      asked.size() == 1 && asked.contains("base64") && asked["base64"].is_string();
  auto text = is_sound ? core::decode_base64(asked["base64"].get<std::string>())
                       : std::optional<std::string>();
  if (!text) return fail(Errc::invalid, R"(the body must be {"base64": TEXT})");
  if (file.is_secret) text = secrets.seal(container::place_of("", file.name), *text);
  if (text->size() > container::kMostFileText) {
    return fail(Errc::invalid, fmt::format("{} is larger than the limit of 1 MiB", text_of(file)));
  }
  return container::PutFile{.file = std::move(file), .text = std::move(*text)};
}

const char* change_of(const container::State& state, const container::PutFile& command) {
  const auto found = state.files.find(command.file);
  if (found == state.files.end()) return "new";
  return found->second.text == command.text ? "none" : "changed";
}

ApiTask store_kept_file(const ApiCall& call, container::PutFile command, bool is_new) {
  const std::string what = text_of(command.file);
  const container::StatePtr view = call.service.view();
  const auto found = view->files.find(command.file);
  const bool is_there = found != view->files.end();
  if (!is_new && !is_there) {
    co_return fail(Errc::not_found, text_of(command.file) + " does not exist");
  }
  if (!is_new) command.seen = found->second.version;
  command.at_ms = call.timers.wall_now();
  const std::string name = command.file.name;
  CO_TRY(const std::uint64_t version, co_await call.propose(std::move(command), what));
  co_return ApiJson{{"name", name}, {"version", version}};
}

ApiTask compare_kept_file(const ApiCall& call, container::PutFile command) {
  co_return ApiJson{{"name", command.file.name},
                    {"change", change_of(*call.service.view(), command)},
                    {"warnings", ApiJson::array()}};
}

}  // namespace

core::Result<ApiTask> put_kept_file(ApiCall& call, bool is_secret) {
  TRY(const bool is_dry, call.parse_change());
  TRY(auto command, read_file_request({.is_secret = is_secret, .name = call.name}, call.body,
                                      call.options.secrets));
  if (is_dry) return compare_kept_file(call, std::move(command));
  const bool is_new = call.exchange.request().method == core::HttpMethod::post;
  return store_kept_file(call, std::move(command), is_new);
}

ApiTask remove_kept_file(ApiCall& call, bool is_secret) {
  const container::FileKey file{.is_secret = is_secret, .name = call.name};
  const std::string what = text_of(file);
  const auto users = users_of(*call.service.view(), file);
  if (!users.empty()) {
    co_return fail(Errc::conflict, fmt::format("{} is used by {}", what, fmt::join(users, ", ")));
  }
  if (is_backup_secret(*call.service.view(), file)) {
    co_return fail(Errc::conflict, what + " is used by volume backups",
                   "turn them off with `clouduler settings set volume_backups.repository=`");
  }
  container::RemoveFile command{.file = file, .at_ms = call.timers.wall_now()};
  CO_TRY_VOID(co_await call.propose(std::move(command), what));
  co_return ApiJson{{"removed", file.name}};
}

}  // namespace drivers
