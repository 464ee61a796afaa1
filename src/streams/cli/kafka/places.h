#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "base/cli/flags.h"
#include "streams/cli/kafka/kafka_client.h"

namespace app {

/// Where in a topic to begin, as people say it.
struct Place {
  std::int64_t timestamp = 0;            // kafka::kEarliest, kafka::kLatest, or ms.
  std::optional<std::int64_t> offset{};  // In every partition; wins.
};

/// `earliest`, `latest` or an offset by the flag `name`, else `--ago DURATION`.
core::Result<Place> place_of(const Flags& flags, const std::string& name);

/// For each partition, in order, its first offset that is not older than `timestamp`; -1: there is
/// none. Asks the leaders until all have answered.
ports::Task<core::Result<std::vector<std::int64_t>>> offsets_at(KafkaClient& client,
                                                                std::string topic,
                                                                std::int64_t timestamp);

/// For each partition, in order, where the place is: never outside of what is there.
ports::Task<core::Result<std::vector<std::int64_t>>> offsets_of(KafkaClient& client,
                                                                std::string topic, Place place);

}  // namespace app
