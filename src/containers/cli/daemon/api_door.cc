#include "containers/cli/daemon/api_door.h"

#include <fmt/format.h>

#include <utility>

#include "base/cli/server/access_samples.h"
#include "base/cli/server/take_port.h"
#include "base/drivers/http/json_answer.h"
#include "containers/service/api/api_routes.h"

namespace app {
namespace {

constexpr const char* kThisMachine = "127.0.0.1";

core::HttpResponse closed() {
  auto response = drivers::error_answer(503, "unavailable", "the node is starting");
  response.headers.add("Retry-After", "1");
  return response;
}

bool is_every_address(const std::string& host) {
  return host == "0.0.0.0" || host == "::";
}

}  // namespace

ApiDoor::Way::Way(ports::HttpHandler& api, const drivers::TokenBook& book,
                  const ports::Timers& clock, drivers::AccessHandler::Needs needs,
                  drivers::AccessHandler::Options options, bool is_local)
    : access(api, book, std::move(needs), clock, options),
      strangers(access, is_local),
      page(strangers) {}

ApiDoor::ApiDoor(const NodeConfig& config, bool trusts_everybody, const ports::Timers& clock)
    : config_(config),
      trusts_everybody_(trusts_everybody),
      clock_(clock),
      remote_gate_(closed),
      local_gate_(closed),
      restricted_gate_(closed),
      local_users_(local_gate_, restricted_gate_, config.docker_socket) {}

core::Result<void> ApiDoor::listen() {
  if (!config_.api_certificate.empty()) {
    auto files = adapters::CertificateFiles::open(config_.api_certificate, config_.api_key);
    if (!files) return core::fail(core::Errc::invalid, "api.tls_cert: " + files.error().context);
    certificate_ = std::move(*files);
  }
  const HostPort& api = config_.api_listen;
  TRY(port_, take(api.host, api.port));
  if (api.is_loopback() || is_every_address(api.host)) return {};
  TRY_VOID(take(kThisMachine, port_));
  return {};
}

core::Result<std::uint16_t> ApiDoor::take(const std::string& host, std::uint16_t port) {
  adapters::HttpLimits limits;
  limits.max_body_of = drivers::api_body_limit;
  ports::HttpHandler* local = &local_gate_;
  if (config_.loopback == LoopbackAccess::docker_users) local = &local_users_;
  return take_port([&] {
    return server_.listen(host, port, remote_gate_, limits, {}, certificate_.get(), local);
  });
}

void ApiDoor::follow(drivers::ContainerNode& node) {
  node.proposer().on_change([this](const container::StatePtr& view) { tokens_.update(*view); });
}

void ApiDoor::open(ports::HttpHandler& api, drivers::ContainerNode& node) {
  tokens_.update(*node.view());
  const auto way = [&](auto needs, drivers::AccessHandler::Options options, bool is_local) {
    return std::make_unique<Way>(api, book_, clock_, needs, options, is_local);
  };
  from_elsewhere_ = way(drivers::api_needs, {.asks = !trusts_everybody_}, false);
  from_here_ = way(drivers::api_needs, {.asks = config_.loopback == LoopbackAccess::token}, true);
  from_restricted_user_ =
      way(restricted_user_needs, {.rejection = restricted_user_rejection}, true);
  restricted_gate_.open(from_restricted_user_->page);
  remote_gate_.open(from_elsewhere_->page);
  local_gate_.open(from_here_->page);
}

std::string ApiDoor::url() const {
  const HostPort& api = config_.api_listen;
  if (api.is_loopback()) return "";
  const std::string& host = is_every_address(api.host) ? config_.address.host : api.host;
  return (certificate_ ? "https://" : "http://") + HostPort{host, port_}.text();
}

std::string ApiDoor::text() const {
  return HostPort{config_.api_listen.host, port_}.text() + (certificate_ ? " with TLS" : "");
}

std::vector<drivers::Sample> ApiDoor::samples() const {
  return access_samples(book_, certificate_.get());
}

ports::Task<void> ApiDoor::close(core::Time at_most) {
  server_.stop();
  co_await server_.drain(at_most);
}

}  // namespace app
