#include "streams/model/topic.h"

#include <algorithm>

#include "base/core/encoding/number.h"

namespace stream {
namespace {

constexpr char kAfterSlash = '/' + 1;

/// Names below which streams are that HTTP does not show either.
constexpr std::string_view kReserved[] = {kGroupStreams, "__ds", "__access"};

constexpr std::string_view kKafkaInternal[] = {"__consumer_offsets", "__transaction_state",
                                               "__share_group_state", "__cluster_metadata"};

const StreamRow* live_row(const View& view, core::StreamId id) {
  const StreamRow* row = view.find(id);
  return row == nullptr || row->deleted ? nullptr : row;
}

Partition find(const View& view, const std::string& name) {
  const core::StreamId* id = view.names.find(name);
  if (id == nullptr) return {};
  return {*id, live_row(view, *id)};
}

/// The index that a name ends with, written as partition_name() writes it.
std::optional<std::int32_t> index_in(std::string_view text) {
  const auto index = core::parse_number<std::int32_t>(text);
  if (!index || *index < 0 || std::to_string(*index) != text) return std::nullopt;
  return index;
}

}  // namespace

bool is_group_stream(std::string_view name) {
  return name.starts_with(kGroupStreams) && name.substr(kGroupStreams.size()).starts_with('/');
}

bool is_topic_name(std::string_view name) {
  const auto is_legal = [](char c) {
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '.' ||
           c == '_' || c == '-';
  };
  return !name.empty() && name.size() <= kMaxTopicName && name != "." && name != ".." &&
         std::all_of(name.begin(), name.end(), is_legal) &&
         std::find(std::begin(kReserved), std::end(kReserved), name) == std::end(kReserved);
}

bool is_kafka_internal(std::string_view topic) {
  return std::find(std::begin(kKafkaInternal), std::end(kKafkaInternal), topic) !=
         std::end(kKafkaInternal);
}

bool is_internal_stream(std::string_view name) {
  const std::string_view top = name.substr(0, name.find('/'));
  return std::ranges::find(kReserved, top) != std::end(kReserved) || is_kafka_internal(top);
}

std::string partition_name(std::string_view topic, std::int32_t index) {
  return std::string(topic) + "/" + std::to_string(index);
}

std::vector<Partition> partitions_of(const View& view, std::string_view topic) {
  std::vector<Partition> found;
  if (!is_topic_name(topic)) return found;
  for (std::int32_t index = 0; index < kMaxPartitions; ++index) {
    const Partition one = find(view, partition_name(topic, index));
    if (one.row == nullptr) break;
    found.push_back(one);
  }
  if (!found.empty()) return found;
  if (const Partition one = find(view, std::string(topic)); one.row != nullptr)
    found.push_back(one);
  return found;
}

Partition partition_of(const View& view, std::string_view topic, std::int32_t index) {
  if (!is_topic_name(topic)) return {};
  if (index < 0 || index >= kMaxPartitions) return {};
  const Partition one = find(view, partition_name(topic, index));
  if (one.row == nullptr && index == 0) return find(view, std::string(topic));
  const bool has_first = index == 0 || find(view, partition_name(topic, 0)).row != nullptr;
  return has_first ? one : Partition{};
}

std::optional<std::string> topic_of(const View& view, const StreamRow& row) {
  const std::string_view name = row.name;
  if (is_topic_name(name)) {
    const bool is_shadowed = find(view, partition_name(name, 0)).row != nullptr;
    return is_shadowed ? std::nullopt : std::optional<std::string>(name);
  }
  const std::size_t slash = name.find('/');
  if (slash == std::string_view::npos || !is_topic_name(name.substr(0, slash))) return std::nullopt;
  const auto index = index_in(name.substr(slash + 1));
  if (!index) return std::nullopt;
  std::string topic(name.substr(0, slash));
  if (partition_of(view, topic, *index).row == nullptr) return std::nullopt;
  return topic;
}

const TopicSettings* settings_of(const View& view, std::string_view topic) {
  if (view.topics.empty()) return nullptr;  // Asked for each batch that is produced.
  const Partition first = partition_of(view, topic, 0);
  return first.row == nullptr || !first.row->topic ? nullptr : &*first.row->topic;
}

/// Names are in order, so that of all streams below `a/` one look is enough: there may be a
/// million.
std::vector<std::string> topics(const View& view) {
  std::vector<std::string> found;
  for (auto at = view.names.begin(); at != std::default_sentinel;) {
    const auto [name, id] = *at;
    const std::string topic = name.substr(0, name.find('/'));
    const bool is_alone = topic.size() == name.size();
    const StreamRow* row = is_alone ? live_row(view, id) : find(view, partition_name(topic, 0)).row;
    if (row != nullptr && is_topic_name(topic)) found.push_back(topic);
    if (is_alone) {
      ++at;
    } else {
      at = view.names.from(topic + kAfterSlash);
    }
  }
  std::sort(found.begin(), found.end());  // `a-b` comes between `a` and `a/0`.
  found.erase(std::unique(found.begin(), found.end()), found.end());
  return found;
}

std::optional<TopicId> id_of_topic(const View& view, std::string_view topic) {
  const Partition first = partition_of(view, topic, 0);
  if (first.row == nullptr) return std::nullopt;
  return TopicId{view.nodes.cluster.identity.high, core::raw(first.id)};
}

std::optional<std::string> topic_with_id(const View& view, TopicId id) {
  if (id.first != view.nodes.cluster.identity.high) return std::nullopt;
  const StreamRow* row = live_row(view, core::StreamId{id.second});
  if (row == nullptr) return std::nullopt;
  auto topic = topic_of(view, *row);
  if (!topic || id_of_topic(view, *topic) != id) return std::nullopt;
  return topic;
}

}  // namespace stream
