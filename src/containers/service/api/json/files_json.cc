#include "base/core/encoding/base64.h"
#include "containers/model/state/files.h"
#include "containers/service/api/json/view_json.h"

namespace drivers {
namespace {

ApiJson file_row(const container::State& state, const container::FileKey& file,
                 const container::FileRow& row) {
  return ApiJson{{"name", file.name},
                 {"version", core::raw(row.version)},
                 {"changed_at", time_json(row.changed_ms)},
                 {"used_by", users_of(state, file)}};
}

}  // namespace

ApiJson kept_files_json(const ApiMoment& moment, bool is_secret) {
  ApiJson list = ApiJson::array();
  for (const auto& [file, row] : moment.view->files) {
    if (file.is_secret == is_secret) list.push_back(file_row(*moment.view, file, row));
  }
  return ApiJson{{is_secret ? "secrets" : "configs", std::move(list)}};
}

std::optional<ApiJson> kept_file_json(const ApiMoment& moment, const container::FileKey& file) {
  const auto found = moment.view->files.find(file);
  if (found == moment.view->files.end()) return std::nullopt;
  ApiJson json = file_row(*moment.view, file, found->second);
  if (!file.is_secret) {
    std::string text;
    core::append_base64(found->second.text, text);
    json["base64"] = std::move(text);
  }
  return json;
}

}  // namespace drivers
