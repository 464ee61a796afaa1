#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "base/core/json/fields.h"

// The lists of streams, topics and consumer groups. A page has `next_start_after` if it is full.

namespace admin {

struct ListedStream {
  std::string name;
  std::string content_type;
  std::string start_offset;
  std::string next_offset;
  bool closed;
  std::optional<std::uint64_t> ttl;
  core::Defaulted<std::string> expires_at;
  std::optional<std::string> path{};  // Set if the name is not UTF-8.
};

struct StreamPage {
  std::vector<ListedStream> streams{};
  std::optional<std::string> next_start_after{};
};

struct ListedTopic {
  std::string name;
  std::uint64_t partitions = 0;
  std::uint64_t records = 0;  // For the partitions of other nodes, only the uploaded ones.
};

struct TopicPage {
  std::vector<ListedTopic> topics{};
  std::optional<std::string> next_start_after{};  // The name of a topic's first partition.
};

struct GroupOffset {
  std::string topic;
  std::int32_t partition;
  std::uint64_t committed;
  std::uint64_t end;
  std::uint64_t lag;
};

struct ConsumerGroup {
  std::string name;
  std::string state;  // Kafka's name, such as Stable or Empty.
  std::uint64_t members = 0;
  std::vector<GroupOffset> positions{};
};

struct ConsumerGroupList {
  std::vector<ConsumerGroup> groups;
  bool is_all;  // False if offsets were left out.
};

}  // namespace admin
