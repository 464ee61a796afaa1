#include "containers/guard/freezes.h"

#include <algorithm>
#include <cstring>

namespace guard {

std::size_t Freezes::index_of(std::string_view run) const {
  std::size_t index = 0;
  while (index < kMaxRuns && entries_[index].name.data() != run) ++index;
  return index;
}

Verdict Freezes::freeze(std::string_view run, core::Time thaw_at, core::Time recovery,
                        core::Time now) {
  if (!Board::is_name(run)) return Verdict::not_found;
  if (thaw_at <= now) return Verdict::past;
  std::size_t index = index_of(run);
  if (index == kMaxRuns) {
    index = 0;
    while (index < kMaxRuns && entries_[index].is_used(now)) ++index;
  }
  if (index == kMaxRuns) return Verdict::full;
  Entry& entry = entries_[index] = {.thaw_at = thaw_at, .recovery = recovery, .is_frozen = true};
  std::memcpy(entry.name.data(), run.data(), run.size());
  return Verdict::done;
}

Verdict Freezes::thaw(std::string_view run, core::Time now) {
  if (!is_frozen(run)) return Verdict::past;
  Entry& entry = entries_[index_of(run)];
  entry.is_frozen = false;
  entry.thaw_at = now;
  return Verdict::done;
}

std::optional<core::Time> Freezes::next_due() const {
  std::optional<core::Time> next;
  for (const Entry& entry : entries_) {
    if (entry.is_frozen) next = std::min(next.value_or(entry.thaw_at), entry.thaw_at);
  }
  return next;
}

bool Freezes::is_frozen(std::string_view run) const {
  const std::size_t index = index_of(run);
  return index < kMaxRuns && entries_[index].is_frozen;
}

bool Freezes::is_recovering(std::string_view run, core::Time now) const {
  const std::size_t index = index_of(run);
  return index < kMaxRuns && entries_[index].is_used(now);
}

}  // namespace guard
