#include "containers/service/api/file_request.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <utility>

#include "base/core/encoding/base64.h"
#include "containers/model/state/files.h"
#include "containers/model/state/names.h"
#include "containers/model/volume_backups/backup_settings.h"
#include "containers/service/api/names.h"

namespace drivers {
namespace {

using core::Errc;
using core::fail;

api::File file_row(const container::State& state, const container::FileKey& file,
                   const container::FileRow& row) {
  return {.name = file.name,
          .version = core::raw(row.version),
          .changed_at = time_text(row.changed_ms),
          .used_by = users_of(state, file)};
}

std::vector<api::File> file_rows(const container::State& state, bool is_secret) {
  std::vector<api::File> rows;
  for (const auto& [file, row] : state.files) {
    if (file.is_secret == is_secret) rows.push_back(file_row(state, file, row));
  }
  return rows;
}

core::Result<container::PutFile> read_file_request(container::FileKey file,
                                                   const std::string& base64,
                                                   const container::SecretBox& secrets) {
  if (!container::is_service_name(file.name)) {
    return fail(Errc::invalid,
                fmt::format("invalid name '{}': use at most 63 letters, digits, '.', '-' and '_'",
                            file.name));
  }
  auto text = core::decode_base64(base64);
  if (!text) return fail(Errc::invalid, "'base64' must be the file's content, encoded in base64");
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

ports::Task<core::Result<api::FileResult>> store_kept_file(const ApiCall& call,
                                                           container::PutFile command,
                                                           bool is_new) {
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
  co_return api::FileResult{.name = name, .version = version};
}

ports::Task<core::Result<api::FileResult>> compare_kept_file(const ApiCall& call,
                                                             container::PutFile command) {
  co_return api::FileResult{.name = command.file.name,
                            .change = change_of(*call.service.view(), command),
                            .warnings = api::Strings()};
}

}  // namespace

api::ConfigList list_configs(const container::State& state) {
  return {file_rows(state, false)};
}

api::SecretList list_secrets(const container::State& state) {
  return {file_rows(state, true)};
}

core::Result<api::File> show_kept_file(const ApiMoment& now, const ApiCall& call, bool is_secret) {
  const auto found = now.view->files.find({.is_secret = is_secret, .name = call.name});
  if (found == now.view->files.end()) return no_such(is_secret ? "secret" : "config", call.name);
  api::File file = file_row(*now.view, found->first, found->second);
  if (!is_secret) file.base64 = core::to_base64(found->second.text);
  return file;
}

core::Result<ports::Task<core::Result<api::FileResult>>> put_kept_file(ApiCall& call,
                                                                       bool is_secret,
                                                                       api::FileContent content) {
  TRY(auto command, read_file_request({.is_secret = is_secret, .name = call.name}, content.base64,
                                      call.options.secrets));
  if (content.dry_run) return compare_kept_file(call, std::move(command));
  const bool is_new = call.exchange.request().method == core::HttpMethod::post;
  return store_kept_file(call, std::move(command), is_new);
}

ports::Task<core::Result<api::Removed>> remove_kept_file(ApiCall& call, bool is_secret) {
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
  co_return api::Removed{file.name};
}

}  // namespace drivers
