#include "base/cli/client/stream_client.h"

#include <fmt/format.h>

#include "base/core/encoding/number.h"
#include "base/core/encoding/percent.h"

namespace app {
namespace {

constexpr int kMostHops = 5;  // A stream that moves while we look for it settles within these.
constexpr std::size_t kShownReason = 300;

}  // namespace

std::string stream_target(std::string_view name) {
  while (name.starts_with('/')) name.remove_prefix(1);
  return "/v1/stream/" + escaped_path(name);
}

std::string escaped_path(std::string_view text) {
  return core::percent_encode(text, "/");
}

std::string escaped(std::string_view text) {
  return core::percent_encode(text);
}

std::string describe(const adapters::HttpAnswer& answer) {
  std::string text = fmt::format("{} {}", answer.status, core::http_reason(answer.status));
  const auto reason = std::string_view(answer.body).substr(0, answer.body.find_first_of("\r\n"));
  if (!reason.empty()) text += fmt::format(": {}", reason.substr(0, kShownReason));
  return text;
}

core::Error error_of(const adapters::HttpAnswer& answer) {
  core::Errc code = core::Errc::invalid;
  if (answer.status == 404 || answer.status == 410) code = core::Errc::not_found;
  if (answer.status == 409) code = core::Errc::conflict;
  if (answer.status == 429 || answer.status == 503)
    code = core::Errc::unavailable;
  else if (answer.status == 507)
    code = core::Errc::full;
  else if (answer.status >= 500)
    code = core::Errc::unknown;
  core::Error error{code, describe(answer)};
  error.status = static_cast<std::int16_t>(answer.status);
  return error;
}

std::string field_of(const adapters::HttpAnswer& answer, std::string_view name) {
  return std::string(answer.fields.find(name).value_or(""));
}

StreamClient::StreamClient(ports::asio::any_io_executor executor, Endpoints endpoints,
                           adapters::HttpClientOptions options, std::size_t first)
    : executor_(std::move(executor)),
      endpoints_(std::move(endpoints)),
      entry_(first % endpoints_.urls.size()),
      options_(std::move(options)) {
  try_failed_urls_last(endpoints_.urls);
}

core::Result<adapters::HttpClient*> StreamClient::connection(const HttpUrl& url) {
  const std::string& host = url.host;
  const std::string port = std::to_string(url.port);
  if (!endpoints_.token.empty() && !url.is_secure && !HostPort{host}.is_loopback()) {
    return core::fail(
        core::Errc::invalid,
        fmt::format(
            "refusing to send the access token unencrypted to http://{}:{}; use an https:// URL",
            host, port));
  }
  auto& slot = connections_[url.ssh + " " + host + (url.is_secure ? " tls " : " ") + port];
  if (slot) return slot.get();
  adapters::HttpClientOptions options = options_;
  if (url.is_secure) options.tls = endpoints_.trust;
  route_through_ssh(url, options);
  slot = std::make_unique<adapters::HttpClient>(executor_, host, port, std::move(options));
  return slot.get();
}

bool is_undone(const adapters::HttpAnswer& answer) {
  if (answer.status == 429) return true;
  // Streams tell it by a header, administration and the API of containers in their JSON.
  const bool is_unknown = core::equal_without_case(field_of(answer, "Stream-Outcome"), "unknown") ||
                          answer.body.find(R"("error":"unknown")") != std::string::npos;
  return answer.status == 503 && !is_unknown;
}

ports::Task<core::Result<adapters::HttpAnswer>> StreamClient::head(std::string target) {
  CO_TRY(adapters::HttpAnswer response, co_await call(core::HttpMethod::head, target));
  if (response.status == 403 && !endpoints_.token.empty()) {
    response.body = "the access token has no grant for this stream";
  }
  if (response.status == 401) {
    target += "?offset=now";
    auto repeated = co_await call(core::HttpMethod::get, std::move(target));
    if (repeated && repeated->status == 401) response.body = std::move(repeated->body);
  }
  co_return response;
}

/// Asks one endpoint after the other while nothing can have been acted on.
ports::Task<core::Result<adapters::HttpAnswer>> StreamClient::enter(Part part,
                                                                    adapters::HttpCall call) {
  for (std::size_t left = endpoints_.urls.size();; --left) {
    adapters::HttpCall copy = call;
    auto answer = co_await follow(part, std::move(copy));
    if (answer && answer->status != 503) co_return answer;
    const HttpUrl& tried = endpoints_.urls[entry_];
    entry_ = (entry_ + 1) % endpoints_.urls.size();
    const bool is_down = !answer && answer.error().code == core::Errc::unavailable;
    const bool may_go_on = is_down || (answer && endpoints_.passes_over_503 && is_undone(*answer));
    if (!may_go_on || left == 1) co_return answer;
    if (is_down) warn_of_skipped(tried, answer.error());
  }
}

ports::Task<core::Result<adapters::HttpAnswer>> StreamClient::follow(Part part,
                                                                     adapters::HttpCall call) {
  const HttpUrl& entry = endpoints_.urls[entry_];
  CO_TRY(adapters::HttpClient * at, connection(entry));
  call.target = entry.path + call.target;
  if (!endpoints_.token.empty()) {
    call.headers.add("Authorization", "Bearer " + endpoints_.token);
  }
  for (int hop = 0;; ++hop) {
    adapters::HttpCall copy = call;
    begun_ = at;
    // Not with ?: around the awaits: g++ 12 destroys one of the answers twice.
    core::Result<adapters::HttpAnswer> tried =
        core::fail(core::Errc::unavailable, "no request was sent");
    if (part == Part::whole) {
      tried = co_await at->request(std::move(copy));
    } else {
      tried = co_await at->begin(std::move(copy));
    }
    CO_TRY(auto answer, std::move(tried));
    // Behind SSH, an address in a redirect would mean another machine than it does here.
    if ((answer.status != 307 && answer.status != 308) || !entry.ssh.empty()) co_return answer;
    const std::string location = field_of(answer, "Location");
    if (hop == kMostHops) {
      co_return core::fail(
          core::Errc::unavailable,
          fmt::format("too many redirects ({}); the last one was to {}", hop, location));
    }
    CO_TRY(const auto url, adapters::parse_http_url(location));
    call.target = url.target;
    at->close();
    const HttpUrl next{url.host, core::parse_number<std::uint16_t>(url.port).value(), "",
                       url.is_secure};
    CO_TRY_VOID(check_context_has(endpoints_.context, next.text() + url.target));
    CO_TRY(at, connection(next));
  }
}

ports::Task<core::Result<adapters::HttpAnswer>> StreamClient::call(core::HttpMethod method,
                                                                   std::string target,
                                                                   HeaderList headers,
                                                                   std::string body) {
  adapters::HttpCall call;
  call.method = method;
  call.target = std::move(target);
  for (const auto& [name, value] : headers) call.headers.add(name, value);
  call.body = std::move(body);
  co_return co_await enter(Part::whole, std::move(call));
}

ports::Task<core::Result<adapters::HttpAnswer>> StreamClient::begin(std::string target) {
  adapters::HttpCall call;
  call.target = std::move(target);
  co_return co_await enter(Part::head, std::move(call));
}

ports::Task<core::Result<std::string>> StreamClient::read_some() {
  return begun_->read_some();
}

void StreamClient::close() {
  for (auto& [key, connection] : connections_) connection->close();
}

}  // namespace app
