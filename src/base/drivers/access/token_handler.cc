#include "base/drivers/access/token_handler.h"

#include <utility>

#include "base/core/json/json_reader.h"
#include "base/drivers/http/json_answer.h"
#include "base/http/target.h"
#include "base/ports/concurrency.h"

namespace drivers {
namespace {

using Json = nlohmann::ordered_json;
using core::HttpMethod;

/// The logic thread parses the body. A valid token is far smaller.
constexpr std::size_t kMaxTokenBodyBytes = 1 << 20;

core::HttpResponse reply_to(const core::Result<void>& done) {
  if (done) return json_answer(200, Json{{"done", true}});
  unsigned status = 503;
  if (done.error().code == core::Errc::invalid) status = 400;
  if (done.error().code == core::Errc::not_found) status = 404;
  if (done.error().code == core::Errc::conflict) status = 409;
  return error_answer(status, core::name_of(done.error().code), done.error().context);
}

/// `{"name", "fields": {...}}`, as permit::fields_of() has them.
core::Result<permit::Token> token_in(const std::string& body) {
  TRY(const Json asked, core::read_json_body(body, kMaxTokenBodyBytes));
  const bool is_good = asked.contains("name") && asked["name"].is_string() &&
                       asked.contains("fields") && asked["fields"].is_object();
  if (!is_good) {
    return core::fail(core::Errc::invalid,
                      R"(the body must be {"name":NAME,"fields":{...}}; )"
                      "use `clouduler token create` to generate the body and its secret");
  }
  permit::TokenFields fields;
  for (const auto& [name, value] : asked["fields"].items()) {
    if (!value.is_string()) {
      return core::fail(core::Errc::invalid, "'" + name + "' must be a string");
    }
    fields[name] = value.get<std::string>();
  }
  return permit::parse_token(asked["name"].get<std::string>(), fields);
}

}  // namespace

ports::Task<void> TokenHandler::handle(ports::HttpExchange& exchange) {
  const core::HttpRequest& request = exchange.request();
  const std::string path(http::split_target(request.target).path);
  const bool is_list = path == path_;
  const bool is_one = path.starts_with(path_ + "/");
  if (!is_list && !is_one) co_return co_await next_.handle(exchange);
  const bool is_read = request.method == HttpMethod::get || request.method == HttpMethod::head;
  if (is_list && is_read) co_return exchange.respond(list());
  const bool is_taken =
      is_list ? request.method == HttpMethod::post : request.method == HttpMethod::remove;
  if (!is_taken) {
    const char* allowed = is_list ? "GET, HEAD, POST" : "DELETE";
    auto refusal = error_answer(405, "method_not_allowed", path + " accepts only " + allowed);
    refusal.headers.add("Allow", allowed);
    co_return exchange.respond(std::move(refusal));
  }
  auto changing = change(request.method, path, request.body);
  auto response = co_await ports::run_on(logic_, std::move(changing));
  exchange.respond(std::move(response));
}

core::HttpResponse TokenHandler::list() const {
  const TokenBook::TokensPtr tokens = book_.tokens();
  Json list = Json::array();
  for (const auto& [name, token] : *tokens) {
    list.push_back(Json{{"name", name}, {"grants", permit::text_of(token.grants)}});
  }
  return json_answer(200, Json{{"tokens", std::move(list)}});
}

/// On the logic thread.
ports::Task<core::HttpResponse> TokenHandler::change(HttpMethod method, std::string path,
                                                     std::string body) {
  if (method == HttpMethod::remove) {
    const std::string name = path.substr(path_.size() + 1);
    auto done = co_await keeper_.remove(name);
    if (!done && done.error().code == core::Errc::not_found && book_.tokens()->contains(name)) {
      done = core::fail(core::Errc::conflict,
                        "'" + name +
                            "' is the token from this node's --bootstrap-token-file; to revoke it, "
                            "restart the node without that flag");
    }
    co_return reply_to(done);
  }
  auto token = token_in(body);
  if (!token) co_return reply_to(tl::unexpected<core::Error>(token.error()));
  const auto done = co_await keeper_.add(std::move(*token));
  co_return reply_to(done);
}

}  // namespace drivers
