#include "containers/model/quorum/evidence.h"

#include <algorithm>
#include <functional>
#include <vector>

#include "containers/model/quorum/timing.h"

namespace container {
namespace {

// Beats and answers that left longer ago than `kRecent` prove nothing, so no more need be known.
constexpr std::size_t kRemembered = static_cast<std::size_t>(kRecent / kBeatInterval) * 4;

std::optional<core::Time> when(const std::deque<std::pair<std::uint64_t, core::Time>>& sent,
                               std::uint64_t number) {
  const auto found = std::find_if(sent.rbegin(), sent.rend(),
                                  [number](const auto& one) { return one.first == number; });
  return found == sent.rend() ? std::nullopt : std::optional(found->second);
}

void remember(std::deque<std::pair<std::uint64_t, core::Time>>& sent, std::uint64_t number,
              core::Time now) {
  sent.emplace_back(number, now);
  if (sent.size() > kRemembered) sent.pop_front();
}

}  // namespace

std::uint64_t LeaderEvidence::begin_beat(core::Time now) {
  if (last_number_ == 0) began_ = now;
  remember(beats_, ++last_number_, now);
  return last_number_;
}

void LeaderEvidence::on_answer(core::NodeId from, const BeatAnswer& answer, core::Time now,
                               bool is_flagged) {
  if (answer.term != term_) return;
  const std::optional<core::Time> left = when(beats_, answer.number);
  if (!left) return;
  Heard& heard = heard_[from];
  heard.answered_beat = std::max(heard.answered_beat, *left);
  heard.has_answered = true;
  if (is_flagged) return;
  heard.counter = answer.counter;
  heard.counter_came = now;
}

std::optional<core::Time> LeaderEvidence::majority(const std::set<core::NodeId>& voters) const {
  std::vector<core::Time> times;
  for (const core::NodeId voter : voters) {
    const auto found = heard_.find(voter);
    if (voter == self_ && !beats_.empty()) {
      times.push_back(beats_.back().second);
    } else if (found != heard_.end() && found->second.has_answered) {
      times.push_back(found->second.answered_beat);
    }
  }
  const std::size_t needed = voters.size() / 2 + 1;
  if (voters.empty() || times.size() < needed) return std::nullopt;
  std::sort(times.begin(), times.end(), std::greater<>());
  return times[needed - 1];
}

std::uint64_t LeaderEvidence::echo(core::NodeId node) const {
  const auto found = heard_.find(node);
  return found == heard_.end() ? 0 : found->second.counter;
}

std::map<core::NodeId, core::Time> LeaderEvidence::contacts() const {
  std::map<core::NodeId, core::Time> all;
  for (const auto& [node, heard] : heard_) {
    if (heard.counter != 0) all[node] = heard.counter_came;
  }
  return all;
}

std::uint64_t FollowerEvidence::begin_answer(core::Time now) {
  remember(sent_, next_, now);
  return next_++;
}

std::optional<Quorum> FollowerEvidence::on_beat(const Beat& beat) const {
  const std::optional<core::Time> left = beat.echo == 0 ? std::nullopt : when(sent_, beat.echo);
  if (!left || !beat.majority_age_us) return std::nullopt;
  const core::Time age(static_cast<core::Time::rep>(
      std::min<std::uint64_t>(*beat.majority_age_us, 1'000'000'000'000)));
  return Quorum{.as_of = *left - age, .committed = beat.committed};
}

}  // namespace container
