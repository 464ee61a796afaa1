#pragma once

#include <functional>
#include <nlohmann/json.hpp>
#include <string>
#include <vector>

#include "base/cli/command.h"
#include "streams/cli/kafka/kafka_client.h"

namespace app {

/// Where Kafka's protocol is spoken, and how.
std::vector<FlagSpec> kafka_endpoint_flags();
/// Flags that every command has which speaks Kafka's protocol, before its own.
std::vector<FlagSpec> with_kafka(std::vector<FlagSpec> own);
FlagSpec json_flag();

core::Result<KafkaServers> kafka_servers(const Flags& flags);

/// What a command asks about its argument (empty: it takes none); the answer is printed for people,
/// or with --json as it is.
using KafkaLook = ports::Task<core::Result<nlohmann::ordered_json>>(KafkaClient& client,
                                                                    std::string name);
int run_look(const std::string& command, const Invocation& invocation, KafkaLook* look);

/// What a command does to its argument; the answer says on stderr what became of it.
using KafkaChange =
    std::function<ports::Task<core::Result<std::string>>(KafkaClient& client, std::string name)>;
int run_change(const std::string& command, const Invocation& invocation, const KafkaChange& change);

}  // namespace app
