#include "base/drivers/admin/admin_client.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/core/encoding/crc32c.h"
#include "base/core/json/json_reader.h"

namespace drivers {

/// An http::Error, or as much of one as a proxy or another server has sent.
struct PartialError {
  core::Defaulted<std::string> error{};
  core::Defaulted<std::string> message{};
};

namespace {

constexpr std::size_t kMaxQuotedBodyBytes = 300;  // A proxy may return a whole web page.

std::string wrong_server_remedy(const AdminApiName& api) {
  return fmt::format("check that --{} is {} whose release supports this command", api.flag,
                     api.listener);
}

core::Errc admin_errc(unsigned status, const std::string& code) {
  switch (status) {
    case 400: return core::Errc::invalid;
    case 404: return core::Errc::not_found;
    case 409: return core::Errc::conflict;
    case 410: return core::Errc::fenced;
    default: break;
  }
  if (code == "corrupt") return core::Errc::corrupt;
  return code == "unknown" ? core::Errc::unknown : core::Errc::unavailable;
}

core::Result<std::string> admin_request_text(const ApiJson& body) {
  if (body.is_null()) return "{}";
  std::string text = body.dump(-1, ' ', false, ApiJson::error_handler_t::replace);
  // The replacement character may also be part of a valid string.
  if (text.find("\uFFFD") != std::string::npos &&
      text != body.dump(-1, ' ', false, ApiJson::error_handler_t::ignore)) {
    return core::fail(core::Errc::invalid,
                      "the command's arguments and variables must be valid UTF-8");
  }
  return text;
}

}  // namespace

core::Error admin_error(const AdminApiName& api, unsigned status, std::string_view body) {
  const auto json = core::json_or_null<ApiJson>(body);
  const auto sent = core::read_response<PartialError>(json).value_or(PartialError{});
  std::string text = sent.message;
  const bool is_foreign = text.empty();
  if (is_foreign) text = body.substr(0, std::min(body.find_first_of("\r\n"), kMaxQuotedBodyBytes));
  if (is_foreign || api.quotes_status) {
    text =
        fmt::format("{} {}{}{}", status, core::http_reason(status), text.empty() ? "" : ": ", text);
  }
  core::Error error(admin_errc(status, sent.error), text);
  // An older node returns 405 for a POST to a route that it does not have.
  const bool lacks_path = sent.message.starts_with("path /");
  if (status == 405 || (status == 404 && (is_foreign || lacks_path))) {
    error = core::fail(error.code, text, wrong_server_remedy(api)).error();
  }
  if (status == 401 || status == 403) error.cause = core::Cause::access_refused;
  error.status = static_cast<std::int16_t>(status);
  return error;
}

ports::Task<core::Result<std::string>> AdminClient::send(ports::AdminRequest request) {
  has_sent_ = true;
  auto response = co_await channel_->send(std::move(request));
  if (!response) {
    // A malformed response is no evidence of lost data.
    if (response.error().code == core::Errc::corrupt) response.error().code = core::Errc::unknown;
    co_return std::unexpected(response.error());
  }
  has_reached_node_ = true;
  if (response->status != 200) {
    co_return std::unexpected(admin_error(api_, response->status, response->body));
  }
  if (!response->checksum.empty() &&
      response->checksum != std::to_string(core::crc32c(response->body))) {
    co_return core::fail(core::Errc::unavailable, "a response was corrupted in transit");
  }
  co_return std::move(response->body);
}

ports::Task<core::Result<std::string>> AdminClient::get_text(std::string target) {
  return send({.target = std::move(target), .body = {}, .method = core::HttpMethod::get});
}

ports::Task<core::Result<ApiJson>> AdminClient::change(core::HttpMethod method, std::string target,
                                                       ApiJson body) {
  ports::AdminRequest request;
  request.method = method;
  request.target = std::move(target);
  if (method != core::HttpMethod::get) {
    CO_TRY(request.body, admin_request_text(body));
  }
  CO_TRY(const std::string text, co_await send(std::move(request)));
  ApiJson json = core::json_or_null<ApiJson>(text);
  if (json.is_object()) co_return json;
  co_return core::fail(core::Errc::unavailable, "the response is not a JSON object",
                       wrong_server_remedy(api_));
}

std::unexpected<core::Error> AdminClient::unsupported(std::string problem) const {
  return core::fail(core::Errc::conflict, std::move(problem), wrong_server_remedy(api_));
}

ports::Task<core::Result<void>> AdminClient::call_into(core::HttpMethod method, std::string target,
                                                       ApiJson body, ApiJson& json,
                                                       const core::MessageType& type,
                                                       void* response) {
  CO_TRY(json, co_await change(method, target, std::move(body)));
  const auto read = core::read_response(type, json, response);
  if (read) co_return read;
  co_return core::fail(
      method == core::HttpMethod::get ? core::Errc::unavailable : core::Errc::unknown,
      fmt::format("the response from {} is malformed: {}", target, read.error().context),
      wrong_server_remedy(api_));
}

}  // namespace drivers
