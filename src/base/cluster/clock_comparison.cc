#include "base/cluster/clock_comparison.h"

#include <algorithm>

namespace cluster {

/// `late`: by how much this node's time is ahead of what was told. A word may come late through the
/// log, and what was there at the first look may be old; a second one that is late is another time.
ClockComparison::Word ClockComparison::judge(core::WallMs late, Word before, bool is_first) const {
  if (late < -apart_ms_) return Word::another;
  if (late <= apart_ms_ + (is_first ? kTellAgain : 0)) return Word::same;
  return is_first || before == Word::same ? Word::none : Word::another;
}

bool ClockComparison::look(const Nodes& nodes, core::WallMs now) {
  for (const auto& [id, heard] : heard_) {
    const NodeRow* row = nodes.find(id);
    const bool is_last_word = row != nullptr && row->fenced && row->told_ms == heard.told_ms;
    if (is_last_word && heard.word == Word::same) agreed_to_the_end_[id] = row->epoch;
  }
  bool changes = std::erase_if(heard_, [&](const auto& one) {
                   const NodeRow* row = nodes.find(one.first);
                   return row == nullptr || row->fenced;
                 }) > 0;
  for (const auto& [id, row] : nodes.rows) {
    if (id == self_ || row.fenced) continue;
    const auto [found, is_first] = heard_.try_emplace(id, Heard{row.told_ms});
    Heard& heard = found->second;
    if (!is_first && heard.told_ms == row.told_ms) continue;
    const Word word = judge(now - row.told_ms, heard.word, is_first);
    changes = changes || is_first || word != heard.word;
    heard = {row.told_ms, word};
  }
  return changes;
}

void ClockComparison::forget() {
  for (auto& [id, heard] : heard_) heard.word = Word::none;
}

bool ClockComparison::is_agreed() const {
  return std::all_of(heard_.begin(), heard_.end(),
                     [](const auto& one) { return one.second.word == Word::same; });
}

bool ClockComparison::has_agreed(core::Life ended) const {
  const auto found = agreed_to_the_end_.find(ended.node);
  return found != agreed_to_the_end_.end() && found->second == ended.epoch;
}

bool ClockComparison::any_agrees() const {
  return std::any_of(heard_.begin(), heard_.end(),
                     [](const auto& one) { return one.second.word == Word::same; });
}

ClockComparison::Word ClockComparison::word_of(core::NodeId node) const {
  const auto found = heard_.find(node);
  return found == heard_.end() ? Word::none : found->second.word;
}

bool ClockComparison::is_confirmed(const Nodes& nodes, core::NodeId self, core::WallMs wall) {
  return std::any_of(nodes.rows.begin(), nodes.rows.end(), [&](const auto& node) {
    const auto& [id, row] = node;
    const core::WallMs late = wall - row.told_ms;
    return id != self && !row.fenced && late >= -kApart && late <= kTellAgain + kApart;
  });
}

}  // namespace cluster
