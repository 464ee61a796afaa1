#include "containers/service/api/file_request.h"

#include <fmt/format.h>

#include <utility>

#include "base/core/encoding/base64.h"
#include "containers/model/state/files.h"
#include "containers/model/state/names.h"

namespace drivers {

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

}  // namespace drivers
