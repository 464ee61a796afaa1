#pragma once

#include <functional>
#include <map>
#include <string>
#include <vector>

#include "streams/model/topic.h"

namespace drivers {

/// Equals stream::partition_of, but remembers stream IDs, whose rows are much faster to find than
/// names. A stream never changes its name, so an ID is valid while its row is not deleted.
class PartitionIds {
 public:
  stream::Partition find(const stream::View& view, const std::string& topic, std::int32_t index) {
    // The first partition can also be a stream with the topic's own name.
    if (index <= 0) return stream::partition_of(view, topic, index);
    const auto at = static_cast<std::size_t>(index);
    const auto known = topics_.find(topic);
    if (known != topics_.end() && at < known->second.size() && live(view, known->second[0])) {
      if (const auto* row = live(view, known->second[at])) return {known->second[at], row};
    }
    const stream::Partition found = stream::partition_of(view, topic, index);
    if (found.row != nullptr)
      remember(topic, stream::partition_of(view, topic, 0).id, at, found.id);
    return found;
  }

 private:
  static constexpr std::size_t kMaxIds = 1'000'000;
  static constexpr std::size_t kMaxTopics = 10'000;

  static const stream::StreamRow* live(const stream::View& view, core::StreamId id) {
    const stream::StreamRow* row = view.find(id);
    return row == nullptr || row->deleted ? nullptr : row;
  }

  void remember(const std::string& topic, core::StreamId first, std::size_t at, core::StreamId id) {
    if (count_ > kMaxIds || topics_.size() > kMaxTopics) *this = {};
    std::vector<core::StreamId>& ids = topics_[topic];
    if (ids.size() <= at) {
      count_ += at + 1 - ids.size();
      ids.resize(at + 1);
    }
    ids[0] = first;
    ids[at] = id;
  }

  std::map<std::string, std::vector<core::StreamId>, std::less<>> topics_;
  std::size_t count_ = 0;
};

}  // namespace drivers
