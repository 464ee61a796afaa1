#include "streams/cli/kafka/kafka_client.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "base/cli/client/client_loop.h"
#include "base/cli/client/endpoints.h"
#include "base/core/url.h"
#include "base/permit/jwt.h"
#include "base/permit/token.h"
#include "streams/protocol/kafka/client/cluster.h"
#include "streams/protocol/kafka/client/groups.h"
#include "streams/protocol/kafka/client/sasl.h"

namespace app {
namespace {

constexpr auto kPause = std::chrono::milliseconds(200);
constexpr std::uint16_t kUsualPort = 9092;

core::Result<HostPort> parse_server(std::string_view text) {
  const auto rule = [] {
    return core::fail(core::Errc::invalid, "must be HOST:PORT such as 127.0.0.1:9092");
  };
  const auto [host, port_text] = core::split_address(text);
  if (host.empty() || host.find('/') != std::string_view::npos) return rule();
  HostPort server{std::string(host), kUsualPort};
  if (port_text) {
    const auto port = parse_count(*port_text);
    if (!port || *port == 0 || *port > 65535) return rule();
    server.port = static_cast<std::uint16_t>(*port);
  }
  return server;
}

}  // namespace

core::Result<std::vector<HostPort>> parse_kafka_servers(std::string_view text) {
  std::vector<HostPort> servers;
  for (;;) {
    const std::size_t comma = text.find(',');
    TRY(HostPort server, parse_server(text.substr(0, comma)));
    servers.push_back(std::move(server));
    if (comma == std::string_view::npos) return servers;
    text.remove_prefix(comma + 1);
  }
}

core::WallMs wall_now() {
  const auto since = std::chrono::system_clock::now().time_since_epoch();
  return std::chrono::duration_cast<std::chrono::milliseconds>(since).count();
}

Patience::Patience(core::Time patience) : until_(std::chrono::steady_clock::now() + patience) {}

ports::Task<bool> Patience::wait() {
  if (std::chrono::steady_clock::now() >= until_) co_return false;
  co_await pause_for(kPause);
  co_return true;
}

KafkaClient::KafkaClient(ports::asio::any_io_executor executor, KafkaServers servers)
    : executor_(std::move(executor)), servers_(std::move(servers)) {}

core::Result<adapters::FrameClient*> KafkaClient::connection(const HostPort& to) {
  auto& slot = connections_[to.text()];
  if (slot) return slot.get();
  TRY_VOID(check_context_has(servers_.context, to.text()));
  adapters::FrameClientOptions options;
  options.tls = servers_.tls;
  if (!servers_.token.empty()) {
    if (!servers_.tls && !to.is_loopback()) {
      return core::fail(
          core::Errc::invalid,
          to.text() + ": refusing to send the access token unencrypted; add --kafka-tls");
    }
    const auto claim = permit::parse_claim(servers_.token);
    const bool is_jwt = permit::read_jwt(servers_.token).has_value();
    if (!claim && !is_jwt) {
      return core::fail(
          core::Errc::invalid,
          "--token-file: the file must contain an access token of the form NAME.SECRET, or a JWT");
    }
    options.greeting = is_jwt ? kafka::bearer_greeting(servers_.token)
                              : kafka::greeting_of(claim->name, claim->secret);
    options.hears = [is_jwt](std::string_view body) { return kafka::hear_greeting(body, is_jwt); };
  }
  slot = std::make_unique<adapters::FrameClient>(executor_, to.host, to.port, std::move(options));
  return slot.get();
}

ports::Task<core::Result<std::string>> KafkaClient::talk(HostPort to, kafka::Question question) {
  CO_TRY(adapters::FrameClient * at, connection(to));
  const std::int32_t correlation = ++correlation_;
  std::string frame = kafka::frame_of(question, correlation);
  CO_TRY(const std::string answer, co_await at->exchange(std::move(frame), servers_.answer_within));
  CO_TRY(const std::string_view body, kafka::open_answer(answer, correlation));
  co_return std::string(body);
}

ports::Task<core::Result<std::string>> KafkaClient::ask(kafka::Broker broker,
                                                        kafka::Question question) {
  HostPort to{std::move(broker.host), static_cast<std::uint16_t>(broker.port)};
  co_return co_await talk(std::move(to), std::move(question));
}

ports::Task<core::Result<std::string>> KafkaClient::ask_any(kafka::Question question) {
  for (std::size_t left = servers_.places.size();; --left) {
    HostPort to = servers_.places[entry_];
    kafka::Question copy = question;
    auto answer = co_await talk(std::move(to), std::move(copy));
    if (answer) co_return answer;
    entry_ = (entry_ + 1) % servers_.places.size();
    // What may have been done is not asked of another one; the next question is.
    if (answer.error().code != core::Errc::unavailable || left == 1) co_return answer;
  }
}

ports::Task<core::Result<kafka::MetadataAnswer>> KafkaClient::metadata(
    std::vector<std::string> topics) {
  kafka::MetadataRequest request;
  request.may_create = false;
  if (!topics.empty()) {
    request.topics.emplace();
    for (std::string& name : topics) request.topics->push_back({{}, std::move(name)});
  }
  CO_TRY(const std::string body, co_await ask_any(kafka::ask_metadata(request)));
  co_return kafka::hear_metadata(body);
}

ports::Task<core::Result<kafka::MetadataAnswer>> KafkaClient::topic(std::string name) {
  Patience patience;
  for (;;) {
    std::vector<std::string> names(1, name);
    CO_TRY(kafka::MetadataAnswer found, co_await metadata(std::move(names)));
    if (found.topics.size() != 1) {
      co_return core::fail(core::Errc::invalid,
                           "the broker's response does not match the requested topic");
    }
    auto& topic = found.topics.front();
    kafka::ErrorCode error = topic.error;
    for (const auto& partition : topic.partitions) {
      if (partition.leader < 0) error = kafka::ErrorCode::leader_not_available;
    }
    if (error == kafka::ErrorCode::none) {
      std::sort(topic.partitions.begin(), topic.partitions.end(),
                [](const auto& a, const auto& b) { return a.index < b.index; });
      co_return found;
    }
    if (error == kafka::ErrorCode::unknown_topic_or_partition) {
      co_return core::fail(core::Errc::not_found, "the topic does not exist");
    }
    if (!kafka::may_pass(error) || !co_await patience.wait()) {
      co_return std::unexpected<core::Error>(kafka::refusal(error));
    }
  }
}

core::Result<kafka::Broker> KafkaClient::leader_of(const kafka::MetadataAnswer& metadata,
                                                   std::int32_t partition) {
  for (const auto& one : metadata.topics.front().partitions) {
    if (one.index != partition) continue;
    for (const kafka::Broker& broker : metadata.brokers) {
      if (broker.id == one.leader) return broker;
    }
    return core::fail(core::Errc::unavailable, "the partition has no known leader");
  }
  return core::fail(core::Errc::not_found, fmt::format("partition {} does not exist", partition));
}

ports::Task<core::Result<kafka::Broker>> KafkaClient::coordinator(std::string name,
                                                                  kafka::Coordinated kind) {
  Patience patience;
  for (;;) {
    CO_TRY(const std::string body, co_await ask_any(kafka::ask_coordinator(name, kind)));
    CO_TRY(kafka::Coordinator found, kafka::hear_coordinator(body));
    if (found.error == kafka::ErrorCode::none) co_return std::move(found.node);
    if (!kafka::may_pass(found.error) || !co_await patience.wait()) {
      co_return std::unexpected<core::Error>(kafka::refusal(found.error, found.message));
    }
  }
}

}  // namespace app
