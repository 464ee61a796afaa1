#pragma once

#include <cstddef>
#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "base/ports/side_by_side.h"

namespace drivers {

/// Bounds the memory of one request, and the time until the logic thread serves another.
inline constexpr std::size_t kPartitionsAtOnce = 512;

/// Runs `one(topic name, partition)` for the partitions of a request concurrently, so that they
/// share requests to the store and the command log. Returns a `Response` in the request's order.
template <class Response, class Topic, class One>
ports::Task<Response> for_each_partition(std::vector<Topic> topics, One one) {
  using Partition = typename decltype(Response().topics.front().partitions)::value_type;
  using Wanted = typename decltype(Topic::partitions)::value_type;
  const auto all = std::make_shared<std::vector<std::pair<std::string, Wanted>>>();
  for (const Topic& topic : topics) {
    for (const Wanted& wanted : topic.partitions) all->emplace_back(topic.name, wanted);
  }
  std::function<ports::Task<Partition>(std::size_t)> start = [all, one](std::size_t i) {
    return one((*all)[i].first, (*all)[i].second);
  };
  std::vector<Partition> results =
      co_await ports::side_by_side<Partition>(all->size(), kPartitionsAtOnce, std::move(start));
  Response response;
  std::size_t next = 0;
  for (const Topic& topic : topics) {
    auto& entry = response.topics.emplace_back();
    entry.name = topic.name;
    while (entry.partitions.size() < topic.partitions.size()) {
      entry.partitions.push_back(std::move(results[next++]));
    }
  }
  co_return response;
}

}  // namespace drivers
