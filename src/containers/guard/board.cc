#include "containers/guard/board.h"

#include <algorithm>
#include <atomic>
#include <cstring>

namespace guard {

bool Board::is_name(std::string_view name) {
  const auto is_plain = [](char c) {
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '.' ||
           c == '_' || c == '-';
  };
  return !name.empty() && name.size() <= kLongestRun && name[0] != '.' && name[0] != '-' &&
         std::all_of(name.begin(), name.end(), is_plain);
}

const Watched* Board::find(std::string_view run) const {
  for (std::size_t i = 0; i < end_; ++i) {
    if (runs_[i].is_used != 0 && runs_[i].run() == run) return &runs_[i];
  }
  return nullptr;
}

Watched* Board::entry_of(std::string_view run) {
  return const_cast<Watched*>(find(run));
}

Verdict Board::watch(std::string_view run, core::Time grace, core::Time now) {
  if (!is_name(run) || grace < core::Time(0)) return Verdict::invalid;
  Watched* entry = entry_of(run);
  if (entry != nullptr && entry->is_doomed != 0) return Verdict::killed;
  if (!is_open(now)) return Verdict::fenced;
  if (entry != nullptr) {
    entry->grace_us = grace.count();
    return Verdict::done;
  }
  return add(run, grace, false);
}

Verdict Board::adopt(std::string_view run) {
  if (!is_name(run)) return Verdict::invalid;
  return find(run) != nullptr ? doom(run) : add(run, core::Time(0), true);
}

Verdict Board::add(std::string_view run, core::Time grace, bool is_doomed) {
  std::size_t free = 0;
  while (free < end_ && runs_[free].is_used != 0) ++free;
  if (free == kMostRuns) return Verdict::full;
  Watched& fresh = runs_[free];
  fresh = Watched{};
  std::memcpy(fresh.name.data(), run.data(), run.size());
  fresh.grace_us = grace.count();
  fresh.is_doomed = is_doomed ? 1 : 0;
  // Whoever goes on with this memory after a crash must find whole entries only.
  std::atomic_signal_fence(std::memory_order_seq_cst);
  fresh.is_used = 1;
  std::atomic_signal_fence(std::memory_order_seq_cst);
  end_ = std::max<std::uint64_t>(end_, free + 1);
  return Verdict::done;
}

Verdict Board::release(std::string_view run) {
  Watched* entry = entry_of(run);
  if (entry == nullptr) return Verdict::not_found;
  entry->is_used = 0;
  return Verdict::done;
}

Verdict Board::doom(std::string_view run) {
  Watched* entry = entry_of(run);
  if (entry == nullptr) return Verdict::not_found;
  entry->is_doomed = 1;
  return Verdict::done;
}

Verdict Board::renew(core::Time deadline, bool opens, core::Time now) {
  if (deadline <= now) return Verdict::past;
  if (!opens && !is_open(now)) return Verdict::fenced;
  pass(now);  // An opening comes too late for what was due.
  deadline_us_ = deadline.count();
  return Verdict::done;
}

bool Board::pass(core::Time now) {
  bool any = false;
  for (std::size_t i = 0; i < end_; ++i) {
    Watched& entry = runs_[i];
    if (entry.is_used == 0 || entry.is_doomed != 0) continue;
    if (now < deadline() + core::Time(entry.grace_us)) continue;
    entry.is_doomed = 1;
    any = true;
  }
  return any;
}

std::optional<core::Time> Board::next_due() const {
  std::optional<core::Time> next;
  each([&](const Watched& entry) {
    if (entry.is_doomed != 0) return;
    const core::Time due = deadline() + core::Time(entry.grace_us);
    next = next ? std::min(*next, due) : due;
  });
  return next;
}

}  // namespace guard
