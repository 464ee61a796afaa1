#include "streams/model/groups/wanted_topics.h"

#include <re2/re2.h>

#include <algorithm>

namespace stream {
namespace {

/// All that is there of them, in order.
std::vector<std::string> matches_of(const TopicPattern& pattern,
                                    const std::vector<std::string>& topics) {
  std::vector<std::string> found;
  const RE2 expression(pattern.text, RE2::Quiet);
  for (const std::string& topic : topics) {
    const std::string terminated = topic + "\n";  // A prefix that ends so is an exact name.
    const bool is_readable =
        std::any_of(pattern.prefixes.begin(), pattern.prefixes.end(),
                    [&](const std::string& prefix) { return terminated.starts_with(prefix); });
    if (is_readable && RE2::FullMatch(topic, expression)) found.push_back(topic);
  }
  return found;
}

}  // namespace

core::Result<void> check_pattern(const std::string& text) {
  const RE2 expression(text, RE2::Quiet);
  if (expression.ok()) return {};
  return core::fail(core::Errc::invalid, "'" + text + "': " + expression.error());
}

FoundTopics find_topics(const View& view, const TopicWishes& wishes) {
  FoundTopics found;
  std::set<std::string> names = wishes.names;
  if (!wishes.patterns.empty()) {
    const std::vector<std::string> all = topics(view);
    for (const TopicPattern& pattern : wishes.patterns) {
      const auto& matches = found.matches[pattern] = matches_of(pattern, all);
      names.insert(matches.begin(), matches.end());
    }
  }
  for (const std::string& name : names) {
    const std::vector<Partition> partitions = partitions_of(view, name);
    if (partitions.empty()) continue;
    const TopicId id{view.nodes.cluster.identity.high, core::raw(partitions.front().id)};
    found.shapes.insert(found.shapes.end(),
                        {name, {id, static_cast<std::int32_t>(partitions.size())}});
  }
  return found;
}

}  // namespace stream
