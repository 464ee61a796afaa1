#include "streams/cli/server/listener_options.h"

#include <algorithm>
#include <string>

#include "base/adapters/tls/trust.h"
#include "base/core/encoding/number.h"
#include "base/core/url.h"
#include "streams/cli/server/kafka/kafka_timeout_flags.h"
#include "streams/protocol/http/target.h"

namespace app {
namespace {

/// What stands before the last colon, and a port behind it.
bool is_host_and_port(const std::string& text) {
  const core::AddressParts parts = core::split_address(text);
  return !parts.host.empty() && core::parse_number<std::uint16_t>(parts.port.value_or("")) > 0 &&
         text.ends_with(":" + std::string(parts.port.value_or("")));
}

core::Result<void> parse_external_kafka(const Flags& flags, ServeOptions& options) {
  const std::string& advertised = flags.text("kafka-external-advertise");
  if (!flags.is_set("kafka-external-listen")) {
    if (advertised.empty()) return {};
    return flags.refuse("kafka-external-advertise", "requires --kafka-external-listen");
  }
  TRY(const HostPort where, flags.listener("kafka-external-listen"));
  if (where == options.kafka_listen && where.port != 0) {
    return flags.refuse("kafka-external-listen", "must differ from --kafka-listen");
  }
  if (advertised.empty() && (where.host == "0.0.0.0" || where.host == "::")) {
    return flags.refuse(
        "kafka-external-listen",
        "clients cannot connect to a wildcard address; set --kafka-external-advertise");
  }
  if (!advertised.empty() && !is_host_and_port(advertised)) {
    return flags.refuse("kafka-external-advertise", "must be HOST:PORT");
  }
  options.kafka_external_listen = where;
  options.kafka_external_advertise = advertised;
  options.is_kafka_optional = false;
  return {};
}

core::Result<void> parse_kafka(const Flags& flags, ServeOptions& options) {
  TRY(const bool is_off, flags.on("no-kafka"));
  for (const auto* name : {"kafka-listen", "kafka-advertise", "kafka-external-listen",
                           "kafka-external-advertise", "kafka-partitions", "no-auto-topics"}) {
    if (is_off && flags.is_set(name)) {
      return flags.refuse(name, "cannot be combined with --no-kafka");
    }
  }
  if (is_off) return {};
  TRY(options.kafka_listen, flags.listener("kafka-listen"));
  options.is_kafka_optional = !flags.is_set("kafka-listen");
  options.kafka_advertise = flags.text("kafka-advertise");
  if (!options.kafka_advertise.empty() && !is_host_and_port(options.kafka_advertise)) {
    return flags.refuse("kafka-advertise", "must be HOST:PORT");
  }
  TRY(const std::uint64_t partitions, flags.count("kafka-partitions", 1, 10'000));
  options.kafka_partitions = static_cast<std::int32_t>(partitions);
  TRY(const bool makes_none, flags.on("no-auto-topics"));
  options.makes_asked_topics = !makes_none;
  return parse_external_kafka(flags, options);
}

/// As a browser names where a page comes from: `https://dash.example:8443`.
bool is_origin(const std::string& text) {
  const auto url = parse_http_url(text);
  return url && url->path.empty() && !text.ends_with('/');
}

/// The flag of the first listener that other machines can reach; null: none is.
const char* remote_listener(const ServeOptions& options) {
  if (!options.listen.is_loopback()) return "listen";
  if (!options.admin_listen.is_loopback()) return "admin-listen";
  if (options.kafka_listen && !options.kafka_listen->is_loopback()) return "kafka-listen";
  const auto& external = options.kafka_external_listen;
  return external && !external->is_loopback() ? "kafka-external-listen" : nullptr;
}

core::Result<void> parse_anonymous_read(const Flags& flags, ServeOptions& options) {
  constexpr std::size_t kMaxPrefixes = 100;  // Each anonymous request is compared with all.
  options.anonymous_prefixes = flags.list("anonymous-read");
  if (options.anonymous_prefixes.size() > kMaxPrefixes) {
    return flags.refuse("anonymous-read", "may be given at most 100 times");
  }
  const auto is_invalid = [](const std::string& prefix) {
    return prefix.empty() || prefix.starts_with('/');
  };
  if (std::ranges::none_of(options.anonymous_prefixes, is_invalid)) return {};
  return flags.refuse(
      "anonymous-read",
      "must be the start of a stream name, such as public/, without a leading slash");
}

/// Beyond this machine somebody may listen in, and anybody may come.
core::Result<void> parse_access(const Flags& flags, ServeOptions& options) {
  TRY(options.trusts_everybody, flags.on("insecure-allow-remote"));
  TRY(options.asks_everybody, flags.on("require-token"));
  if (options.trusts_everybody && options.asks_everybody) {
    return flags.refuse("require-token", "cannot be combined with --insecure-allow-remote");
  }
  options.first_token_file = flags.text("bootstrap-token-file");
  options.jwt_issuers_file = flags.text("jwt-issuers");
  TRY_VOID(parse_anonymous_read(flags, options));
  const char* remote = remote_listener(options);
  if (remote == nullptr || options.trusts_everybody || flags.is_set("tls-cert")) return {};
  return flags.refuse(
      remote,
      "a non-loopback listener requires --tls-cert and --tls-key to protect access tokens. To "
      "allow full access without TLS or tokens, pass --insecure-allow-remote");
}

core::Result<void> parse_tls(const Flags& flags, ServeOptions& options) {
  options.tls_certificate = flags.text("tls-cert");
  options.tls_key = flags.text("tls-key");
  options.tls_authorities = flags.text("tls-ca");
  const bool has_certificate = !options.tls_certificate.empty();
  if (has_certificate != !options.tls_key.empty()) {
    return flags.refuse(has_certificate ? "tls-cert" : "tls-key",
                        "--tls-cert and --tls-key must be used together");
  }
  if (has_certificate && remote_listener(options) == nullptr) {
    return flags.refuse("tls-cert",
                        "TLS applies only to non-loopback listeners, and all listeners are on "
                        "loopback; add one, for example --listen 0.0.0.0:4437");
  }
  if (options.tls_authorities.empty()) return {};
  const auto read = adapters::TlsTrust(options.tls_authorities).context();
  if (!read) return flags.refuse("tls-ca", read.error().context);
  return {};
}

}  // namespace

core::Result<void> parse_listeners(const Flags& flags, ServeOptions& options) {
  TRY(options.listen, flags.listener("listen"));
  TRY(options.admin_listen, flags.listener("admin-listen"));
  if (options.listen == options.admin_listen && options.listen.port != 0) {
    return flags.refuse("admin-listen", "must differ from --listen");
  }
  TRY_VOID(parse_kafka(flags, options));
  TRY_VOID(parse_kafka_timeouts(flags, options));
  TRY_VOID(parse_access(flags, options));
  TRY_VOID(parse_tls(flags, options));
  options.stream_prefixes = flags.list("stream-prefix");
  for (const std::string& prefix : options.stream_prefixes) {
    if (const char* rule = durable::StreamRoots::broken_rule(prefix); rule != nullptr) {
      return flags.refuse("stream-prefix", rule);
    }
  }
  options.admin_origins = flags.list("admin-origin");
  for (const std::string& origin : options.admin_origins) {
    if (origin == "*" || is_origin(origin)) continue;
    return flags.refuse("admin-origin",
                        "must be * or an origin such as http://HOST or https://HOST:PORT");
  }
  if (flags.is_set("http-address")) {
    TRY(options.http_address, flags.http_url("http-address"));
  }
  return {};
}

}  // namespace app
