#include "streams/cli/kafka/kafka_flags.h"

#include <fmt/format.h>

#include "base/cli/client/admin_table.h"
#include "base/cli/client/client_flags.h"
#include "base/cli/client/client_loop.h"
#include "base/cli/client/endpoints.h"
#include "base/cli/tell.h"

namespace app {
namespace {

using Json = nlohmann::ordered_json;

std::string name_in(const Invocation& invocation) {
  return invocation.arguments.empty() ? "" : invocation.arguments.front();
}

int complain_of(const std::string& command, const std::string& name, const core::Error& error) {
  if (name.empty()) return complain(command, error.context, kFailed);
  return complain_about(command, name, error);
}

std::string text_of(const Json& answer, bool json) {
  // Names, and what members say of themselves, may be no UTF-8.
  if (json) return answer.dump(2, ' ', false, Json::error_handler_t::replace) + "\n";
  const bool is_nothing = answer.is_array() && answer.empty();
  return is_nothing ? "" : admin_table(answer);
}

struct Look {
  std::string command;
  KafkaServers servers;
  std::string name;
  bool json = false;
  KafkaLook* look = nullptr;
};

ports::Task<int> carry_out(ports::asio::any_io_executor executor, Look what) {
  KafkaClient client(executor, what.servers);
  const auto answer = co_await what.look(client, what.name);
  if (!answer) co_return complain_of(what.command, what.name, answer.error());
  co_return finish(what.command, print(text_of(*answer, what.json)));
}

struct ChangeRequest {
  std::string command;
  KafkaServers servers;
  std::string name;
  KafkaChange change;
};

ports::Task<int> carry_out(ports::asio::any_io_executor executor, ChangeRequest what) {
  KafkaClient client(executor, what.servers);
  const auto done = co_await what.change(client, what.name);
  if (!done) co_return complain_of(what.command, what.name, done.error());
  tell("{}: {}\n", what.name, *done);
  co_return kDone;
}

}  // namespace

std::vector<FlagSpec> kafka_endpoint_flags() {
  return {
      {"kafka-endpoint", "HOST:PORT", "127.0.0.1:9092",
       "Address of a node's Kafka listener or a Kafka 3.0+ broker, or a comma-separated list"},
      {"kafka-tls", "", "", "Use TLS for Kafka connections, as non-loopback listeners require"},
  };
}

std::vector<FlagSpec> with_kafka(std::vector<FlagSpec> own) {
  std::vector<FlagSpec> flags = kafka_endpoint_flags();
  flags.insert(flags.end(), own.begin(), own.end());
  return with_connection(std::move(flags));
}

FlagSpec json_flag() {
  return {"json", "", "", "Print the result as JSON, for scripts"};
}

core::Result<KafkaServers> kafka_servers(const Flags& flags) {
  TRY_VOID(require_address(flags, "kafka-endpoint"));
  auto places = parse_kafka_servers(flags.text("kafka-endpoint"));
  if (!places) return flags.refuse("kafka-endpoint", places.error().context);
  KafkaServers servers{std::move(*places)};
  TRY(Endpoints connection, connection_of(flags));
  TRY(const bool is_secure, flags.on("kafka-tls"));
  if (is_secure) servers.tls = std::move(connection.trust);
  servers.token = std::move(connection.token);
  servers.context = flags.context;
  return servers;
}

int run_look(const std::string& command, const Invocation& invocation, KafkaLook* look) {
  const auto servers = kafka_servers(invocation.flags);
  if (!servers) return complain(command, servers.error());
  const auto json = invocation.flags.on("json");
  if (!json) return complain(command, json.error());
  const Look what{command, *servers, name_in(invocation), *json, look};
  return run_client([&](auto executor) { return carry_out(executor, what); });
}

int run_change(const std::string& command, const Invocation& invocation,
               const KafkaChange& change) {
  const auto servers = kafka_servers(invocation.flags);
  if (!servers) return complain(command, servers.error());
  const ChangeRequest what{command, *servers, name_in(invocation), change};
  return run_client([&](auto executor) { return carry_out(executor, what); });
}

}  // namespace app
