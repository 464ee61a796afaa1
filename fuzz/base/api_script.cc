#include "fuzz/base/api_script.h"

#include <fmt/format.h>
#include <spdlog/spdlog.h>

#include <algorithm>
#include <chrono>
#include <cstdlib>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "base/adapters/http/parser.h"
#include "base/core/check.h"
#include "base/core/json/json_reader.h"
#include "tests/base/support/lone_exchange.h"

namespace fuzz {
namespace {

constexpr int kMaxLines = 24;  // Keeps one input fast.
constexpr int kMaxWaits = 8;   // The client then disconnects from an endless response.
constexpr core::Time kMaxWait = std::chrono::milliseconds(250);
constexpr core::Time kRequestTimeout = std::chrono::minutes(15);  // A deploy may pull for 10.

using Variables = std::map<std::string, std::string>;

class ScriptExchange final : public tests::LoneExchange {
 public:
  ScriptExchange(sim::SimWorld& world, std::string input)
      : world_(world), input_(std::move(input)) {}

  void begin(ports::HttpResponse head) override { respond(std::move(head)); }
  ports::Task<bool> write(std::vector<core::Bytes>) override { co_return waits_ < kMaxWaits; }
  void abort() override { waits_ = kMaxWaits; }

  ports::Task<std::string> read(core::Time) override {
    co_await world_.pass(kMaxWait);
    co_return std::exchange(input_, std::string());
  }

  ports::Task<ports::HttpWake> wait(core::Time timeout) override {
    co_await world_.pass(std::min(timeout, kMaxWait));
    co_return ++waits_ < kMaxWaits ? ports::HttpWake::timeout : ports::HttpWake::peer_gone;
  }

 private:
  sim::SimWorld& world_;
  std::string input_;
  int waits_ = 0;
};

std::string_view take_until(std::string_view& text, char end) {
  const std::string_view part = text.substr(0, text.find(end));
  text.remove_prefix(std::min(part.size() + 1, text.size()));
  return part;
}

std::string expanded(std::string line, const Variables& variables) {
  for (const auto& [name, value] : variables) {
    const std::size_t at = line.find("$" + name);
    if (at != std::string::npos) line.replace(at, name.size() + 1, value);
  }
  return line;
}

/// Uses the server's parser, so that handlers get only requests that a client could send.
bool parse_request(std::string_view line, std::string headers, core::HttpRequest& request) {
  const auto add_default = [&headers](const char* name, const char* value) {
    if (headers.find(name) == std::string::npos) headers += fmt::format("{} {}\r\n", name, value);
  };
  add_default("Host:", "127.0.0.1");
  add_default("Content-Type:", "application/json");
  add_default("Authorization:", "Bearer admin.secret");
  const std::string_view method = take_until(line, ' ');
  const std::string_view target = take_until(line, ' ');
  adapters::RequestParser parser({}, request);
  parser.take(fmt::format("{} {} HTTP/1.1\r\n{}Content-Length: {}\r\n\r\n{}", method, target,
                          headers, line.size(), line));
  return parser.done() && parser.failure() == 0;
}

ports::Task<void> serve(ports::HttpHandler& handler, ScriptExchange& exchange, bool& is_done) {
  bool is_refused = false;
  if (exchange.request().fields.has("Expect")) is_refused = co_await handler.refuse(exchange);
  if (!is_refused) co_await handler.handle(exchange);
  is_done = true;
}

void check_response(const core::HttpRequest& request, const core::HttpResponse& response,
                    Variables& variables) {
  std::string body;
  for (const core::Bytes& part : response.body) body += part.view();
  if (std::getenv("CLOUDULER_FUZZ_TRACE") != nullptr) {
    fmt::print(stderr, "{} {} {}\n", response.status, request.target,
               body.substr(0, body.find('\n')));
  }
  CHECK(response.status != 500);
  const bool is_protected =
      request.method != core::HttpMethod::options &&
      (request.target.starts_with("/v1/") || request.target.starts_with("/admin/"));
  if (is_protected && request.fields.find("Authorization").value_or("").empty()) {
    CHECK(response.status >= 400);
  }
  // A stream's records are the client's data, and may be compressed or nested more deeply.
  if (body.empty() || request.target.starts_with("/v1/stream")) return;
  if (response.headers.value_of("Content-Type") != "application/json") return;
  const auto json = core::read_json<nlohmann::json>(body);
  CHECK(json.has_value());
  for (const char* name : {"backup", "upload"}) {
    const auto value = json->find(name);
    if (value == json->end()) continue;
    variables[name] = value->is_string() ? value->get<std::string>() : value->dump();
  }
}

}  // namespace

const permit::Token& admin_token() {
  static const permit::Token token =
      permit::make_token("admin", {{permit::Right::admin}}, "secret", "salt");
  return token;
}

void run_api_script(std::string_view script, sim::SimWorld& world, ports::HttpHandler& handler,
                    const std::function<bool()>& after_request) {
  spdlog::set_level(spdlog::level::off);
  Variables variables;
  std::string headers;
  std::string input;
  for (int count = 0; count < kMaxLines && !script.empty(); ++count) {
    const std::string line = expanded(std::string(take_until(script, '\n')), variables);
    if (line.starts_with('+')) {
      headers += line.substr(1) + "\r\n";
    } else if (line.starts_with('>')) {
      input += line.substr(1);
    } else {
      ScriptExchange exchange(world, std::exchange(input, {}));
      if (!parse_request(line, std::exchange(headers, {}), exchange.request())) continue;
      const core::HttpRequest request = exchange.request();  // The handler may move parts out.
      bool is_done = false;
      world.spawn(kNode, serve(handler, exchange, is_done));
      CHECK(world.run_until([&is_done] { return is_done; }, kRequestTimeout));
      CHECK(exchange.answers > 0);
      check_response(request, exchange.answer, variables);
      if (!after_request()) return;
    }
  }
}

}  // namespace fuzz
