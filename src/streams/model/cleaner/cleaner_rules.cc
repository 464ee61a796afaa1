#include "streams/model/cleaner/cleaner_rules.h"

#include <algorithm>
#include <charconv>
#include <optional>
#include <string>

#include "streams/model/features.h"
#include "streams/model/topic.h"
#include "streams/model/topic_settings.h"

namespace stream {
namespace {

/// The stored settings were validated, so a value that does not parse is not expected.
template <class Number>
Number number_setting(const TopicSettings& settings, const char* name) {
  Number number{};
  const auto parse = [&number](std::string_view text) {
    std::from_chars(text.data(), text.data() + text.size(), number);
  };
  parse(find_setting(name)->fallback);
  if (const auto found = settings.find(name); found != settings.end()) parse(found->second);
  return number;
}

bool is_new_stream(const View& view, core::StreamId id) {
  return view.nodes.cluster.supports(feature::kKeyCompaction) && id >= view.cleaner.first_new;
}

}  // namespace

Compaction compaction_of(const View& view, core::StreamId id) {
  const StreamRow* row = view.find(id);
  if (row == nullptr || row->deleted) return Compaction::off;
  const std::optional<std::string> topic = topic_of(view, *row);
  if (!topic || !rules_of(settings_of(view, *topic)).needs_keys) return Compaction::off;
  const Partition first = partition_of(view, *topic, 0);
  // An old stream can become a partition of a new topic by its name alone.
  const bool is_new = is_new_stream(view, first.id) && is_new_stream(view, id);
  const bool is_enabled = view.cleaner.is_enabled_for_all || cleaner_row(*first.row).is_enabled;
  return is_new || is_enabled ? Compaction::on : Compaction::not_enabled;
}

bool is_new_topic(const View& view, std::string_view topic) {
  const Partition first = partition_of(view, topic, 0);
  return first.row != nullptr && is_new_stream(view, first.id);
}

CleanerRules cleaner_rules(const TopicSettings& settings) {
  return {.delete_retention_ms = number_setting<core::WallMs>(settings, "delete.retention.ms"),
          .min_lag_ms = number_setting<core::WallMs>(settings, "min.compaction.lag.ms"),
          .max_lag_ms = number_setting<core::WallMs>(settings, "max.compaction.lag.ms"),
          .segment_ms = number_setting<core::WallMs>(settings, "segment.ms"),
          .segment_bytes = number_setting<std::uint64_t>(settings, "segment.bytes"),
          .min_dirty_ratio = number_setting<double>(settings, "min.cleanable.dirty.ratio")};
}

const CleanerRow& cleaner_row(const StreamRow& row) {
  static const CleanerRow kNone;
  return row.cleaner ? *row.cleaner : kNone;
}

core::Offset fork_floor(const View& view, core::StreamId id) {
  const StreamRow& row = *view.find(id);
  core::Offset floor = row.fork ? row.fork->offset : 0;
  const Inheritance first{.parent = id};
  for (auto at = view.inheritances.from(first); at != std::default_sentinel; ++at) {
    const Inheritance one = (*at).key;
    if (one.parent != id) break;
    floor = std::max(floor, view.find(one.fork)->fork->offset);
  }
  return floor;
}

}  // namespace stream
