#include "base/drivers/http/json_answer.h"

#include <utility>

namespace drivers {

using Json = nlohmann::ordered_json;

core::HttpResponse text_answer(unsigned status, std::string_view type, std::string text) {
  core::HttpResponse response;
  response.status = status;
  response.headers.add("Content-Type", type);
  response.headers.add("Cache-Control", "no-store");
  response.headers.add("X-Content-Type-Options", "nosniff");
  response.body.emplace_back(std::move(text));
  return response;
}

core::HttpResponse json_answer(unsigned status, const Json& json) {
  return text_answer(status, "application/json",
                     json.dump(-1, ' ', false, Json::error_handler_t::replace) + "\n");
}

core::HttpResponse error_answer(unsigned status, std::string_view code, std::string message) {
  return json_answer(status, Json{{"error", code}, {"message", std::move(message)}});
}

core::HttpResponse error_answer(const core::Error& error, http::ErrorOverrides overrides) {
  const http::ErrorStatus mapped = http::status_of(error.code, overrides);
  return error_answer(mapped.status, mapped.code, error.context);
}

}  // namespace drivers
