#include "containers/cli/api_client.h"

#include <fmt/format.h>

#include <utility>

#include "base/cli/client/client_flags.h"
#include "base/cli/client/client_loop.h"
#include "base/cli/printable.h"
#include "base/core/json/json_reader.h"

namespace app {
namespace {

core::Errc errc_of(unsigned status) {
  switch (status) {
    case 400: return core::Errc::invalid;
    case 404: return core::Errc::not_found;
    case 409: return core::Errc::conflict;
    default: return core::Errc::unavailable;
  }
}

ports::Task<int> run_question(ports::asio::any_io_executor executor, ApiWish wish,
                              ApiQuestion question,
                              std::function<std::string(const ApiJson&)> for_people) {
  ApiClient client(std::move(executor), wish.nodes);
  const auto answer =
      co_await client.change(question.method, std::move(question.target), std::move(question.body));
  if (!answer) co_return complain(wish.command, answer.error());
  co_return show(wish, *answer, for_people);
}

}  // namespace

core::Error api_error(const adapters::HttpAnswer& answer) {
  const ApiJson body = core::json_or_null<ApiJson>(answer.body);
  const bool is_ours = body.is_object() && body.contains("message") && body["message"].is_string();
  return {errc_of(answer.status), is_ours ? body["message"].get<std::string>() : describe(answer)};
}

ports::Task<core::Result<std::string>> ApiClient::get_text(std::string target) {
  CO_TRY(auto answer, co_await client_.call(core::HttpMethod::get, std::move(target)));
  if (answer.status != 200) co_return tl::unexpected(api_error(answer));
  co_return std::move(answer.body);
}

ports::Task<core::Result<ApiJson>> ApiClient::get(std::string target) {
  return change(core::HttpMethod::get, std::move(target), nullptr);
}

ports::Task<core::Result<ApiJson>> ApiClient::change(core::HttpMethod method, std::string target,
                                                     ApiJson body) {
  HeaderList headers;
  std::string text;
  if (method != core::HttpMethod::get) {
    headers.emplace_back("Content-Type", "application/json");
    text = body.is_null() ? "{}" : body.dump();
  }
  CO_TRY(const auto answer,
         co_await client_.call(method, std::move(target), std::move(headers), std::move(text)));
  if (answer.status != 200) co_return tl::unexpected(api_error(answer));
  auto json = core::read_json<ApiJson>(answer.body);
  if (!json) {
    co_return core::fail(
        core::Errc::unavailable,
        "the response is not JSON; check that --api is the URL of a container node");
  }
  co_return json;
}

std::vector<FlagSpec> api_flags(std::vector<FlagSpec> own) {
  std::vector<FlagSpec> flags{
      {"api", "URL", "http://127.0.0.1:8420",
       "URL of a node's API; separate several URLs with commas to try each in turn"},
      {"json", "", "", "Print the result as JSON, for scripts"}};
  flags.insert(flags.end(), own.begin(), own.end());
  return with_connection(std::move(flags));
}

core::Result<ApiWish> api_wish(const std::string& command, const Flags& flags) {
  ApiWish wish;
  wish.command = command;
  TRY(wish.nodes, endpoints_of(flags, "api"));
  TRY(wish.json, flags.on("json"));
  return wish;
}

int show(const ApiWish& wish, const ApiJson& answer,
         const std::function<std::string(const ApiJson&)>& for_people) {
  return finish(wish.command,
                print(wish.json ? answer.dump(2) + "\n" : printable(for_people(answer))));
}

std::string warnings_text(const ApiJson& answer) {
  std::string text;
  for (const ApiJson& warning : answer.value("warnings", ApiJson::array())) {
    text += "warning: " + warning.get<std::string>() + "\n";
  }
  return text;
}

int ask_api(const Invocation& invocation, const std::string& command, ApiQuestion question,
            std::function<std::string(const ApiJson&)> for_people) {
  const auto wish = api_wish(command, invocation.flags);
  if (!wish) return complain(command, wish.error());
  return run_client(
      [&](auto executor) { return run_question(executor, *wish, question, for_people); });
}

}  // namespace app
