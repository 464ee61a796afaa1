#include "streams/http/json_reply.h"

#include "streams/protocol/http/answer.h"

namespace drivers {

using Json = nlohmann::ordered_json;

core::HttpResponse json_reply(unsigned status, const Json& json) {
  core::HttpResponse response = durable::answer(status);
  response.headers.add("Content-Type", "application/json");
  response.headers.add("Cache-Control", "no-store");
  response.body.emplace_back(json.dump(-1, ' ', false, Json::error_handler_t::replace) + "\n");
  return response;
}

core::HttpResponse error_reply(unsigned status, std::string_view code, std::string_view message) {
  return json_reply(status, Json{{"error", code}, {"message", message}});
}

}  // namespace drivers
