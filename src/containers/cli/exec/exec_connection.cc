#include "containers/cli/exec/exec_connection.h"

#include <fmt/format.h>

#include <nlohmann/json.hpp>
#include <utility>

#include "base/cli/client/stream_client.h"
#include "base/drivers/admin/admin_client.h"

namespace app {
namespace {

constexpr std::size_t kMaxExecRefusalBytes = std::size_t{1} << 20;

core::Error exec_refusal(const adapters::HttpAnswer& answer) {
  core::Error error = drivers::admin_error(drivers::kContainerApiName, answer.status, answer.body);
  // `unavailable` lets the next node run the command, so it must be certain that this one did not.
  if (answer.status >= 500) {
    error.code = is_undone(answer) ? core::Errc::unavailable : core::Errc::unknown;
  } else if (answer.status != 400) {
    error.code = core::Errc::conflict;
  }
  return error;
}

adapters::HttpCall exec_call(std::string target, const std::string& token, std::string body) {
  adapters::HttpCall call;
  call.method = core::HttpMethod::post;
  call.target = std::move(target);
  call.headers.add("Connection", "Upgrade");
  call.headers.add("Upgrade", container::kExecProtocol);
  call.headers.add("Content-Type", "application/json");
  if (!token.empty()) call.headers.add("Authorization", "Bearer " + token);
  call.body = std::move(body);
  return call;
}

}  // namespace

ports::Task<core::Result<void>> ExecConnection::open(Endpoints nodes, std::string target,
                                                     std::string body) {
  core::Result<void> result = core::fail(core::Errc::invalid, "--api names no node");
  try_failed_urls_last(nodes.urls);
  for (const HttpUrl& url : nodes.urls) {
    if (!nodes.token.empty() && !url.is_secure && !HostPort{url.host}.is_loopback()) {
      co_return core::fail(
          core::Errc::invalid,
          fmt::format("refusing to send the access token unencrypted to {}; use an https:// URL",
                      url.text()));
    }
    adapters::HttpClientOptions options;
    if (url.is_secure) options.tls = nodes.trust;
    route_through_ssh(url, options);
    client_ = std::make_unique<adapters::HttpClient>(executor_, url.host, std::to_string(url.port),
                                                     options);
    adapters::HttpCall call = exec_call(url.path + target, nodes.token, body);
    result = co_await upgrade(std::move(call));
    if (result || result.error().code != core::Errc::unavailable) break;
    if (&url != &nodes.urls.back()) warn_of_skipped(url, result.error());
  }
  co_return result;
}

ports::Task<core::Result<void>> ExecConnection::upgrade(adapters::HttpCall call) {
  CO_TRY(adapters::HttpAnswer answer, co_await client_->begin(std::move(call)));
  if (answer.status == 101) {
    node_ = field_of(answer, "X-Clouduler-Node");
    co_return core::Result<void>();
  }
  while (answer.body.size() < kMaxExecRefusalBytes) {
    CO_TRY(const std::string piece, co_await client_->read_some());
    if (piece.empty()) break;
    answer.body += piece;
  }
  co_return std::unexpected(exec_refusal(answer));
}

ports::Task<core::Result<container::ExecFrame>> ExecConnection::receive() {
  for (;;) {
    CO_TRY(auto frame, reader_.next());
    if (frame) co_return std::move(*frame);
    CO_TRY(const std::string bytes, co_await client_->read_some());
    if (bytes.empty()) co_return core::fail(core::Errc::unknown, "the node closed the connection");
    reader_.add(bytes);
  }
}

ports::Task<bool> ExecConnection::send(container::ExecFrame::Kind kind, std::string payload) {
  while (is_sending_) co_await sent_.wait();
  is_sending_ = true;
  const auto written = co_await client_->write(container::exec_frame_bytes(kind, payload));
  is_sending_ = false;
  sent_.notify_all();
  co_return written.has_value();
}

}  // namespace app
