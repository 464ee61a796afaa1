#include "streams/cli/server/listeners.h"

#include <fmt/format.h>
#include <spdlog/spdlog.h>

#include <algorithm>
#include <array>
#include <nlohmann/json.hpp>
#include <utility>

#include "base/cli/server/take_port.h"
#include "base/permit/jwt.h"
#include "streams/protocol/http/answer.h"

namespace app {
namespace {

constexpr const char* kStarting = "the node is starting";

core::HttpResponse streams_closed() {
  return durable::answer_unavailable(kStarting);
}

core::HttpResponse admin_closed() {
  auto response = durable::answer_json(503, {{"error", "unavailable"}, {"message", kStarting}});
  response.headers.add("Retry-After", "1");
  return response;
}

}  // namespace

Listeners::Listeners(const ServeOptions& options, std::size_t threads,
                     boost::asio::io_context& logic)
    : options_(options),
      memory_(adapters::make_request_memory(options.request_memory_bytes)),
      stream_gate_(streams_closed, durable::common_headers()),
      admin_gate_(admin_closed, durable::common_headers()) {
  http_ = threads == 0 ? std::make_unique<adapters::HttpServer>(logic)
                       : std::make_unique<adapters::HttpServer>(threads);
  if (options_.kafka_listen) {
    kafka_ = std::make_unique<adapters::FrameServer>(http_->executors());
  }
  if (options_.kafka_external_listen) {
    external_kafka_ = std::make_unique<adapters::FrameServer>(http_->executors());
  }
}

core::Result<void> Listeners::listen(const DescriptorPlan& descriptors) {
  if (!options_.tls_certificate.empty()) {
    auto files = adapters::CertificateFiles::open(options_.tls_certificate, options_.tls_key);
    if (!files) return core::fail(core::Errc::invalid, "--tls-cert " + files.error().context);
    certificate_ = std::move(*files);
  }
  TRY(stream_port_,
      take(options_.listen, stream_gate_, descriptors.streams, options_.max_body_bytes));
  TRY(admin_port_,
      take(options_.admin_listen, admin_gate_, descriptors.admin, adapters::HttpLimits().max_body));
  if (!kafka_) return {};
  return listen_for_kafka(descriptors.streams / 4);
}

core::Result<void> Listeners::listen_for_kafka(std::size_t connections) {
  adapters::FrameLimits limits;
  limits.memory = memory_;
  limits.max_connections = external_kafka_ ? connections / 2 : connections;
  const HostPort& where = *options_.kafka_listen;
  const auto bind_port = [&] {
    return kafka_->listen(where.host, where.port, limits, certificate_for(where));
  };
  const auto port = options_.is_kafka_optional ? try_port(bind_port) : take_port(bind_port);
  if (!port && options_.is_kafka_optional && port.error().code == core::Errc::conflict) {
    spdlog::warn(
        "{}; running without Kafka: Kafka clients cannot reach the streams that this node owns. "
        "Choose a free port with --kafka-listen, or pass --no-kafka",
        port.error().context);
    kafka_.reset();
    return {};
  }
  TRY(kafka_port_, port);
  if (!external_kafka_) return {};
  const HostPort& external = *options_.kafka_external_listen;
  const auto bind_external = [&] {
    return external_kafka_->listen(external.host, external.port, limits, certificate_for(external));
  };
  TRY(external_kafka_port_, take_port(bind_external));
  return {};
}

adapters::FrameServerStats Listeners::kafka_stats() const {
  const auto first = kafka_->stats();
  const auto second = external_kafka_ ? external_kafka_->stats() : adapters::FrameServerStats{};
  return {first.connections + second.connections, first.turned_away + second.turned_away,
          first.cut + second.cut};
}

core::Result<std::uint16_t> Listeners::take(const HostPort& where, Gate& gate,
                                            std::size_t connections, std::uint64_t max_body) {
  adapters::HttpLimits limits;
  limits.memory = memory_;
  if (!options_.jwt_issuers_file.empty()) limits.max_head += permit::kMaxJwtBytes;
  limits.max_body = max_body;
  limits.max_connections = connections;
  const std::string headers(durable::common_headers());
  return take_port([&] {
    return http_->listen(where.host, where.port, gate, limits, headers, certificate_for(where));
  });
}

const adapters::CertificateFiles* Listeners::certificate_for(const HostPort& where) const {
  return where.is_loopback() ? nullptr : certificate_.get();
}

std::string Listeners::http_address() const {
  if (options_.http_address) return options_.http_address->text();
  const bool is_secure = certificate_for(options_.listen) != nullptr;
  return (is_secure ? "https://" : "http://") + options_.listen.text();
}

std::string Listeners::kafka_address() const {
  if (!kafka_) return "";
  if (!options_.kafka_advertise.empty()) return options_.kafka_advertise;
  return kafka_bound_address();
}

std::string Listeners::external_kafka_address() const {
  if (!external_kafka_) return "";
  if (!options_.kafka_external_advertise.empty()) return options_.kafka_external_advertise;
  return HostPort{options_.kafka_external_listen->host, external_kafka_port_}.text();
}

std::string Listeners::kafka_bound_address() const {
  return HostPort{options_.kafka_listen->host, kafka_port_}.text();
}

std::string Listeners::kafka_security_protocol() const {
  const HostPort& where = *options_.kafka_listen;
  return fmt::format("{}{}", options_.asks(where) ? "SASL_" : "",
                     certificate_for(where) == nullptr ? "PLAINTEXT" : "SSL");
}

std::string Listeners::text() const {
  const auto one = [this](const char* what, HostPort where, std::uint16_t port) {
    where.port = port;
    return fmt::format("{} on {}{}", what, where.text(),
                       certificate_for(where) == nullptr ? "" : " with TLS");
  };
  std::string all = one("streams", options_.listen, stream_port_) + ", " +
                    one("admin", options_.admin_listen, admin_port_);
  if (kafka_) all += ", " + one("Kafka", *options_.kafka_listen, kafka_port_);
  if (external_kafka_) {
    all +=
        ", " + one("external Kafka clients", *options_.kafka_external_listen, external_kafka_port_);
  }
  return all;
}

ports::Task<bool> Listeners::drain(core::Time at_most, ports::Timers& timers) {
  const core::Time give_up = timers.now() + at_most;
  http_->stop();
  if (kafka_) kafka_->stop();
  if (external_kafka_) external_kafka_->stop();
  bool is_drained = co_await http_->drain(at_most);
  const std::array servers{kafka_.get(), external_kafka_.get()};
  for (adapters::FrameServer* server : servers) {
    if (server == nullptr) continue;
    const core::Time left = std::max(give_up - timers.now(), core::Time::zero());
    is_drained = co_await server->drain(left) && is_drained;
  }
  co_return is_drained;
}

}  // namespace app
