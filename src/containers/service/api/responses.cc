#include "containers/service/api/responses.h"

#include <fmt/format.h>

#include "base/core/encoding/number.h"
#include "base/core/json/json_reader.h"
#include "base/drivers/http/json_answer.h"
#include "base/http/target.h"

namespace drivers {
namespace {

unsigned status_of(core::Errc code) {
  switch (code) {
    case core::Errc::invalid: return 400;
    case core::Errc::not_found: return 404;
    case core::Errc::conflict: return 409;
    case core::Errc::full: return 507;
    default: return 503;
  }
}

}  // namespace

core::HttpResponse refused(const core::Error& error) {
  return error_answer(status_of(error.code), core::name_of(error.code), error.context);
}

core::HttpResponse answered(core::Result<ApiJson> json) {
  return json ? json_answer(200, *json) : refused(json.error());
}

core::Result<ApiJson> body_object(const std::string& body) {
  if (body.empty()) return ApiJson::object();
  return core::read_json_body(body);
}

core::Result<std::optional<std::uint64_t>> number_in(const std::string& query, const char* name,
                                                     std::uint64_t most) {
  const auto parsed = http::Query::parse(query);
  const std::string text = parsed ? parsed->first(name) : "?";
  if (text.empty()) return std::nullopt;
  const auto value = core::parse_number<std::uint64_t>(text);
  if (value && *value <= most) return value;
  return core::fail(core::Errc::invalid,
                    fmt::format("{} must be a number from 0 to {}", name, most));
}

}  // namespace drivers
