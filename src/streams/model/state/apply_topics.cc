#include <algorithm>
#include <utility>

#include "streams/model/state/apply_areas.h"
#include "streams/model/state/ownership.h"

namespace stream {
namespace {

using cmdlog::Outcome;
using cmdlog::Verdict;

constexpr std::size_t kMostAges = 64;

/// Whether there are records that no age is known of yet.
bool has_undated(const StreamRow& row, core::WallMs at_ms) {
  if (!row.ages) return row.end > row.start;
  const StreamAge& newest = row.ages->back();
  return row.end > std::max(newest.end, row.start) && at_ms > newest.at_ms;
}

/// Ages of records that readers no longer have go. If there are too many all the same, every other
/// one does: what lies before it then counts as younger than it is, and is kept longer.
void add_age(StreamRow& row, core::WallMs at_ms) {
  std::vector<StreamAge> ages = row.ages ? std::move(*row.ages) : std::vector<StreamAge>();
  std::erase_if(ages, [&row](const StreamAge& one) { return one.end <= row.start; });
  if (ages.size() >= kMostAges) {
    std::size_t position = 0;
    std::erase_if(ages, [&position](const StreamAge&) { return position++ % 2 == 0; });
  }
  ages.push_back({at_ms, row.end});
  row.ages = std::move(ages);
}

}  // namespace

bool is_sound(const TopicSettings& settings) {
  const auto fits = [](const auto& one) {
    return one.first.size() <= kMaxSettingBytes && one.second.size() <= kMaxSettingBytes;
  };
  return settings.size() <= kMaxTopicSettings &&
         std::all_of(settings.begin(), settings.end(), fits);
}

Outcome apply_one(View& state, const ConfigureTopic& command) {
  const StreamRow* row = state.find(command.stream);
  if (row == nullptr || row->deleted) return {.verdict = Verdict::not_found};
  if (!is_sound(command.wanted)) return {.verdict = Verdict::invalid};
  const TopicSettings had = row->topic ? *row->topic : TopicSettings();
  if (had == command.wanted) return {.verdict = Verdict::redundant};
  if (had != command.seen) return {.verdict = Verdict::changed_since};

  set_topic(state, command.stream, command.wanted);
  return {};
}

Outcome apply_one(View& state, const DateStreams& command) {
  bool changes = false;
  for (const core::StreamId id : command.streams) {
    const StreamRow* row = state.find(id);
    if (row == nullptr || row->deleted || row->owner != command.life) continue;
    if (!has_undated(*row, command.at_ms)) continue;
    add_age(state.streams.mutate(id), command.at_ms);
    changes = true;
  }
  return {.verdict = changes ? Verdict::applied : Verdict::redundant};
}

}  // namespace stream
