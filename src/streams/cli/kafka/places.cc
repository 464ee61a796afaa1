#include "streams/cli/kafka/places.h"

#include <algorithm>
#include <chrono>
#include <limits>
#include <map>
#include <utility>

#include "streams/protocol/kafka/client/records.h"

namespace app {
namespace {

using Offsets = std::vector<std::int64_t>;

/// One question to each node that leads partitions of the topic.
ports::Task<core::Result<Offsets>> ask_leaders(KafkaClient& client, std::string topic,
                                               std::int64_t timestamp) {
  CO_TRY(const kafka::MetadataAnswer metadata, co_await client.topic(topic));
  std::map<std::int32_t, kafka::ListOffsetsRequest> questions;
  const auto& partitions = metadata.topics.front().partitions;
  for (const auto& partition : partitions) {
    auto& topics = questions[partition.leader].topics;
    if (topics.empty()) topics.push_back({topic, {}});
    topics.front().partitions.push_back({partition.index, -1, timestamp});
  }
  Offsets offsets(partitions.size(), -1);
  for (const auto& [leader, question] : questions) {
    const std::int32_t first = question.topics.front().partitions.front().index;
    CO_TRY(const kafka::Broker broker, KafkaClient::leader_of(metadata, first));
    CO_TRY(const std::string body, co_await client.ask(broker, kafka::ask_list_offsets(question)));
    CO_TRY(const auto answer, kafka::hear_list_offsets(body));
    for (const auto& told : answer.topics) {
      for (const auto& one : told.partitions) {
        if (one.error != kafka::ErrorCode::none) {
          co_return std::unexpected<core::Error>(kafka::refusal(one.error));
        }
        const auto index = static_cast<std::size_t>(one.index);
        if (index < offsets.size()) offsets[index] = one.offset;
      }
    }
  }
  co_return offsets;
}

}  // namespace

core::Result<Place> place_of(const Flags& flags, const std::string& name) {
  if (flags.is_set("ago")) {
    if (flags.is_set(name)) return flags.refuse("ago", "cannot be combined with --" + name);
    TRY(const core::Time ago, flags.seconds("ago", core::Time(0)));
    const auto since = std::chrono::system_clock::now().time_since_epoch() - ago;
    return Place{std::chrono::duration_cast<std::chrono::milliseconds>(since).count()};
  }
  const std::string& text = flags.text(name);
  if (text == "earliest") return Place{kafka::kEarliest};
  if (text == "latest") return Place{kafka::kLatest};
  const auto offset = parse_count(text);
  if (!offset || *offset > std::numeric_limits<std::int64_t>::max()) {
    return flags.refuse(name, "must be earliest, latest or an offset");
  }
  return Place{0, static_cast<std::int64_t>(*offset)};
}

ports::Task<core::Result<Offsets>> offsets_at(KafkaClient& client, std::string topic,
                                              std::int64_t timestamp) {
  Patience patience;
  for (;;) {
    auto offsets = co_await ask_leaders(client, topic, timestamp);
    if (offsets || !may_pass(offsets.error()) || !co_await patience.wait()) co_return offsets;
  }
}

ports::Task<core::Result<Offsets>> offsets_of(KafkaClient& client, std::string topic, Place place) {
  if (!place.offset && place.timestamp < 0) {
    co_return co_await offsets_at(client, topic, place.timestamp);
  }
  CO_TRY(const Offsets ends, co_await offsets_at(client, topic, kafka::kLatest));
  if (!place.offset) {
    CO_TRY(Offsets offsets, co_await offsets_at(client, topic, place.timestamp));
    for (std::size_t i = 0; i < std::min(offsets.size(), ends.size()); ++i) {
      if (offsets[i] < 0) offsets[i] = ends[i];  // Everything is older.
    }
    co_return offsets;
  }
  CO_TRY(Offsets offsets, co_await offsets_at(client, topic, kafka::kEarliest));
  for (std::size_t i = 0; i < std::min(offsets.size(), ends.size()); ++i) {
    offsets[i] = std::clamp(*place.offset, offsets[i], std::max(offsets[i], ends[i]));
  }
  co_return offsets;
}

}  // namespace app
