#include "base/cli/client/admin_client.h"

#include <fmt/format.h>

#include <utility>

#include "base/core/json/json_reader.h"

namespace app {

using Json = nlohmann::ordered_json;

std::vector<FlagSpec> admin_flags(std::vector<FlagSpec> own) {
  std::vector<FlagSpec> flags{
      {"admin-endpoint", "URL", "http://127.0.0.1:9090", "URL of a stream node's admin listener"},
      {"json", "", "", "Print the result as JSON, for scripts"}};
  flags.insert(flags.end(), own.begin(), own.end());
  return with_connection(std::move(flags));
}

ports::Task<core::Result<Json>> ask_admin(StreamClient& client, AdminQuestion question) {
  core::HttpMethod method = question.removes ? core::HttpMethod::remove : core::HttpMethod::get;
  HeaderList headers;
  std::string text;
  if (!question.body.is_null()) {
    method = core::HttpMethod::post;
    headers.emplace_back("Content-Type", "application/json");
    text = question.body.dump();
  }
  CO_TRY(const auto answer, co_await client.call(method, std::move(question.target),
                                                 std::move(headers), std::move(text)));
  Json body = core::json_or_null<Json>(answer.body);
  if (answer.status != 200) {
    std::string why = body.is_object() ? body.value("message", std::string()) : "";
    if (why.empty() && answer.status == 405) why = "check that the node's release has this command";
    const std::string status =
        fmt::format("{} {}", answer.status, core::http_reason(answer.status));
    co_return core::fail(core::Errc::unavailable, why.empty() ? status : status + ": " + why);
  }
  if (body.is_null()) {
    co_return core::fail(
        core::Errc::unavailable,
        "the response is not JSON; check that the URL is the node's admin listener");
  }
  co_return body;
}

}  // namespace app
