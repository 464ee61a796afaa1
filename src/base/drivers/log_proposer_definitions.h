#pragma once

// What LogProposer does. Each service includes it in one file, which compiles it for its machine.

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "base/core/check.h"
#include "base/drivers/log_end.h"
#include "base/drivers/log_proposer.h"
#include "base/drivers/on_exit.h"
#include "base/drivers/slice.h"

namespace drivers {

using cmdlog::Outcome;
using core::Errc;
using ports::Task;

/// Of a slice: an entry has as many at least. About the least that a stream takes in a command over
/// many: its id.
inline constexpr std::size_t kPayloadPerStep = 4;

inline std::size_t steps_to_apply(const std::string& payload) {
  return 1 + payload.size() / kPayloadPerStep;
}

template <cmdlog::Machine M>
LogProposer<M>::LogProposer(ports::asio::any_io_executor executor, ports::CommandLog& log,
                            ports::Timers& timers, ProposerOptions options)
    : executor_(std::move(executor)),
      log_(log),
      timers_(timers),
      options_(options),
      random_(options.seed),
      queue_filled_(executor_),
      changed_(executor_),
      snapshot_due_(executor_) {}

template <cmdlog::Machine M>
Task<core::Result<void>> LogProposer<M>::start() {
  CO_TRY_VOID(co_await install_snapshot());
  co_return co_await catch_up();
}

template <cmdlog::Machine M>
Task<core::Result<void>> LogProposer<M>::run() {
  const OnExit leave(alive_, [this] {
    is_stopped_ = true;
    fail_queue(core::Error{Errc::unavailable, "this node has stopped writing to the command log"});
  });
  const auto ended = co_await ports::first_of(run_appends(), run_tail(), run_snapshots());
  co_return std::visit([](const auto& result) { return result; }, ended);
}

// ---- proposing -------------------------------------------------------------------------------

template <cmdlog::Machine M>
Task<core::Result<Outcome>> LogProposer<M>::propose(Command command) {
  std::vector<Command> one;
  one.push_back(std::move(command));
  CO_TRY(const Outcomes outcomes, co_await propose_all(std::move(one)));
  co_return outcomes.front();
}

template <cmdlog::Machine M>
Task<core::Result<typename LogProposer<M>::Outcomes>> LogProposer<M>::propose_all(
    std::vector<Command> commands) {
  if (commands.empty()) co_return Outcomes();
  if (broken_) co_return std::unexpected(*broken_);
  if (is_stopped_) {
    co_return core::fail(Errc::unavailable, "this node has stopped writing to the command log");
  }
  const bool goes_first = std::all_of(commands.begin(), commands.end(), M::goes_first);
  if (!goes_first && queued_ + commands.size() > options_.queue_limit) {
    co_return core::fail(Errc::limit, fmt::format("the command log queue is full ({} commands are "
                                                  "waiting, and the limit is {}); retry later",
                                                  queued_, options_.queue_limit));
  }
  auto group = std::make_shared<Group>(executor_);
  group->commands = std::move(commands);
  const auto are_all = [&group](bool (*rule)(const Command&)) {
    return std::all_of(group->commands.begin(), group->commands.end(), rule);
  };
  if (are_all(M::may_use_reserve)) group->space = ports::LogSpace::reserve;
  if (are_all(M::may_stay_in_memory)) group->space = ports::LogSpace::memory;
  queued_ += group->commands.size();
  goes_first ? queue_.push_front(group) : queue_.push_back(group);
  queue_filled_.notify_all();
  while (!group->result) co_await group->done.wait();
  co_return std::move(*group->result);
}

template <cmdlog::Machine M>
bool LogProposer<M>::may_pass(Errc code) {
  return code == Errc::unavailable || code == Errc::full || code == Errc::unknown ||
         code == Errc::limit;
}

template <cmdlog::Machine M>
Task<core::Result<Outcome>> LogProposer<M>::propose_until_known(Command command,
                                                                bool* may_arrive_late) {
  for (int tries = 0;; ++tries) {
    auto outcome = co_await propose(command);
    const bool is_unknown = !outcome && outcome.error().code == Errc::unknown;
    if (is_unknown && may_arrive_late != nullptr) *may_arrive_late = true;
    if (outcome || is_stopped_ || !may_pass(outcome.error().code)) co_return outcome;
    co_await back_off(tries);
  }
}

template <cmdlog::Machine M>
Task<core::Result<void>> LogProposer<M>::run_appends() {
  while (!broken_) {
    if (queue_.empty()) {
      co_await queue_filled_.wait();
    } else {
      co_await append_batch(next_batch());
    }
  }
  fail_queue(*broken_);
  co_return std::unexpected(*broken_);
}

template <cmdlog::Machine M>
typename LogProposer<M>::Groups LogProposer<M>::next_batch() {
  Groups batch;
  std::size_t commands = 0;
  while (!queue_.empty()) {
    const std::size_t more = queue_.front()->commands.size();
    if (!batch.empty() && commands + more > options_.batch_limit) break;
    if (!batch.empty() && queue_.front()->space != batch.front()->space) break;
    commands += more;
    batch.push_back(std::move(queue_.front()));
    queue_.pop_front();
  }
  queued_ -= commands;
  return batch;
}

template <cmdlog::Machine M>
Task<void> LogProposer<M>::append_batch(Groups batch) {
  // If this is cancelled the batch may be in the log.
  core::Result<Outcomes> result =
      core::fail(Errc::unknown,
                 "this node stopped during a write to the command log, so the outcome is unknown");
  const OnExit leave(alive_, [this, &batch, &result] {
    is_appending_ = false;
    seen_.clear();
    answer(batch, result);
  });
  is_appending_ = true;
  result = co_await append_and_apply(batch);
}

template <cmdlog::Machine M>
Task<core::Result<typename LogProposer<M>::Outcomes>> LogProposer<M>::append_and_apply(
    const Groups& batch) {
  const auto first = co_await log_.append(encode(batch), batch.front()->space);
  append_error_ = first ? std::nullopt : std::optional(first.error());
  if (first && batch.front()->space == ports::LogSpace::ordinary) full_at_.reset();
  if (!first && first.error().code == Errc::full) full_at_ = timers_.now();
  if (first) co_return co_await outcomes_at(*first, batch);
  if (first.error().code == Errc::unknown) co_return co_await look_for(batch);
  if (first.error().code == Errc::corrupt) broken_ = first.error();
  co_return std::unexpected(first.error());
}

template <cmdlog::Machine M>
std::vector<std::string> LogProposer<M>::encode(const Groups& batch) {
  std::vector<std::string> payloads;
  for (const GroupPtr& group : batch) {
    if (group->payloads.empty()) {
      for (const Command& command : group->commands) {
        group->payloads.push_back(cmdlog::encode_entry(M::kService, command));
      }
    }
    payloads.insert(payloads.end(), group->payloads.begin(), group->payloads.end());
  }
  return payloads;
}

/// The batch is in the log, from `first` on: applies what precedes it, and it.
template <cmdlog::Machine M>
Task<core::Result<typename LogProposer<M>::Outcomes>> LogProposer<M>::outcomes_at(
    core::Index first, const Groups& batch) {
  const core::Index before{core::raw(first) - 1};
  const auto reached = co_await catch_up_to(before);
  if (!reached) {
    if (broken_) co_return std::unexpected(*broken_);
    co_return core::fail(
        Errc::unknown,
        "the command was appended to the command log, but its result could not be read: " +
            reached.error().context);
  }
  Slice slice(executor_);
  Outcomes outcomes;
  for (auto group = batch.begin(); group != batch.end();) {
    const core::Index at{core::raw(first) + outcomes.size()};
    Groups piece;
    bool is_full = false;
    for (; group != batch.end() && !is_full; ++group) {
      for (const std::string& payload : (*group)->payloads) {
        is_full = slice.is_full(steps_to_apply(payload));
      }
      piece.push_back(*group);
    }
    CO_TRY(const Outcomes some, apply_own(at, piece));
    outcomes.insert(outcomes.end(), some.begin(), some.end());
    if (group != batch.end()) co_await slice.pause();
  }
  co_return outcomes;
}

template <cmdlog::Machine M>
core::Result<typename LogProposer<M>::Outcomes> LogProposer<M>::apply_own(core::Index first,
                                                                          const Groups& batch) {
  Outcomes outcomes;
  std::uint64_t entries = 0;
  std::uint64_t bytes = 0;
  core::Index index = first;
  for (const GroupPtr& group : batch) {
    for (std::size_t i = 0; i < group->commands.size(); ++i) {
      const std::string& payload = group->payloads[i];
      if (index > replica_.applied()) {
        outcomes.push_back(replica_.apply(index, group->commands[i], payload));
        report_entry(payload);
        bytes += payload.size();
        ++entries;
      } else {
        // The tail was quicker.
        const auto seen = std::lower_bound(
            seen_.begin(), seen_.end(), index,
            [](const Seen& one, core::Index wanted) { return one.index < wanted; });
        if (seen == seen_.end() || seen->index != index) {
          return core::fail(Errc::unknown,
                            fmt::format("the result of command log entry {} is unknown because "
                                        "this node received the entry as part of a snapshot",
                                        core::raw(index)));
        }
        outcomes.push_back(seen->outcome);
      }
      index = next(index);
    }
  }
  publish();
  note_applied(entries, bytes);
  return outcomes;
}

/// The batch may be in the log: reads to its end to see.
template <cmdlog::Machine M>
Task<core::Result<typename LogProposer<M>::Outcomes>> LogProposer<M>::look_for(
    const Groups& batch) {
  const core::Time deadline = timers_.now() + options_.resolve_for;
  for (int tries = 0;; ++tries) {
    const auto reached = co_await catch_up();
    if (reached) break;
    if (broken_) co_return std::unexpected(*broken_);
    if (timers_.now() >= deadline) {
      co_return core::fail(Errc::unknown,
                           "cannot determine whether the command reached the command log: " +
                               reached.error().context);
    }
    co_await back_off(tries);
  }

  const std::vector<std::string> payloads = encode(batch);
  const auto same = [](const Seen& seen, const std::string& payload) {
    return seen.payload == payload;
  };
  auto found = std::search(seen_.begin(), seen_.end(), payloads.begin(), payloads.end(), same);
  if (found == seen_.end()) {
    co_return core::fail(Errc::unknown,
                         "the response from the command log was lost and the command is not in the "
                         "log yet, so the outcome is unknown");
  }
  Outcomes outcomes;
  for (std::size_t i = 0; i < payloads.size(); ++i, ++found) outcomes.push_back(found->outcome);
  co_return outcomes;
}

template <cmdlog::Machine M>
void LogProposer<M>::answer(const Groups& batch, const core::Result<Outcomes>& result) {
  std::size_t position = 0;
  for (const GroupPtr& group : batch) {
    if (result) {
      const auto first = result->begin() + static_cast<std::ptrdiff_t>(position);
      position += group->commands.size();
      group->result = Outcomes(first, first + static_cast<std::ptrdiff_t>(group->commands.size()));
    } else {
      group->result = std::unexpected(result.error());
    }
    group->done.notify_all();
  }
}

template <cmdlog::Machine M>
void LogProposer<M>::fail_queue(const core::Error& error) {
  const Groups all(queue_.begin(), queue_.end());
  queue_.clear();
  queued_ = 0;
  answer(all, std::unexpected(error));
}

// ---- following -------------------------------------------------------------------------------

template <cmdlog::Machine M>
Task<core::Result<void>> LogProposer<M>::run_tail() {
  for (int tries = 0;;) {
    const core::Index after = replica_.applied();
    const auto woken = co_await log_.wait(after);
    if (broken_) co_return std::unexpected(*broken_);
    if (woken && replica_.applied() > after) continue;  // It was our own batch.
    const auto reached = co_await catch_up();
    if (broken_) {
      queue_filled_.notify_all();
      co_return std::unexpected(*broken_);
    }
    tries = woken && reached ? 0 : tries + 1;
    if (tries > 0) co_await back_off(tries - 1);
  }
}

template <cmdlog::Machine M>
Task<core::Result<void>> LogProposer<M>::catch_up() {
  for (;;) {
    CO_TRY(const std::size_t entries, co_await read_once());
    if (entries == 0) co_return core::Result<void>();
  }
}

/// Retries while the log is away, as long as `resolve_for`.
template <cmdlog::Machine M>
Task<core::Result<void>> LogProposer<M>::catch_up_to(core::Index wanted) {
  const core::Time deadline = timers_.now() + options_.resolve_for;
  for (int tries = 0; replica_.applied() < wanted;) {
    const auto entries = co_await read_once();
    if (entries) continue;
    if (broken_ || timers_.now() >= deadline) co_return std::unexpected(entries.error());
    co_await back_off(tries++);
  }
  co_return core::Result<void>();
}

/// Reads and applies a piece of the log: how much, or 0 if it went to the end. Others go first
/// again and again: a thousand entries may change a million rows.
template <cmdlog::Machine M>
Task<core::Result<std::size_t>> LogProposer<M>::read_once() {
  auto entries = co_await log_.read(replica_.applied(), options_.read_limit);
  if (!entries) {
    if (entries.error().code == Errc::corrupt) broken_ = entries.error();
    if (entries.error().code != Errc::not_found) co_return std::unexpected(entries.error());
    // Too far behind: what follows was truncated.
    CO_TRY_VOID(co_await install_snapshot());
    co_return std::size_t{1};
  }
  const bool is_end = was_to_the_end(*entries, options_.read_limit);
  Slice slice(executor_);
  std::vector<ports::LogEntry> piece;
  for (ports::LogEntry& entry : *entries) {
    const bool is_full = slice.is_full(steps_to_apply(entry.payload));
    piece.push_back(std::move(entry));
    if (!is_full) continue;
    CO_TRY_VOID(apply_entries(piece));
    piece.clear();
    co_await slice.pause();
  }
  CO_TRY_VOID(apply_entries(piece));
  co_return is_end ? std::size_t{0} : entries->size();
}

template <cmdlog::Machine M>
core::Result<void> LogProposer<M>::apply_entries(const std::vector<ports::LogEntry>& entries) {
  if (broken_) return std::unexpected(*broken_);
  std::uint64_t applied = 0;
  std::uint64_t bytes = 0;
  for (const ports::LogEntry& entry : entries) {
    if (entry.index <= replica_.applied()) continue;  // Another reader was quicker.
    core::Result<Outcome> outcome =
        entry.index == next(replica_.applied())
            ? replica_.apply(entry.index, entry.payload, entry.checksum)
            : core::fail(Errc::corrupt,
                         fmt::format("command log entry {} is missing: entry {} follows entry {}",
                                     core::raw(replica_.applied()) + 1, core::raw(entry.index),
                                     core::raw(replica_.applied())));
    if (!outcome) {
      broken_ = outcome.error();
      break;
    }
    report_entry(entry.payload);
    if (is_appending_) seen_.push_back(Seen{entry.index, entry.payload, *outcome});
    ++applied;
    bytes += entry.payload.size();
  }
  publish();
  note_applied(applied, bytes);
  if (broken_) return std::unexpected(*broken_);
  return {};
}

template <cmdlog::Machine M>
void LogProposer<M>::report_entry(std::string_view payload) {
  const AppliedEntry entry{payload, replica_.checksum(), replica_.current()};
  for (const auto& listener : entry_listeners_) listener(entry);
}

template <cmdlog::Machine M>
void LogProposer<M>::publish() {
  if (!replica_.publish()) return;
  changed_.notify_all();
  for (const auto& listener : listeners_) listener(replica_.state());
}

template <cmdlog::Machine M>
Task<void> LogProposer<M>::changed(core::Index after) {
  while (replica_.applied() <= after) co_await changed_.wait();
}

template <cmdlog::Machine M>
Task<void> LogProposer<M>::back_off(int tries) {
  const core::Time doubled = options_.least_backoff * (1 << std::min(tries, 16));
  const auto most = static_cast<std::uint64_t>(std::min(doubled, options_.most_backoff).count());
  const core::Time pause{static_cast<core::Time::rep>(most / 2 + random_.below(most / 2 + 1))};
  co_await timers_.sleep_until(timers_.now() + pause);
}

}  // namespace drivers

#include "base/drivers/log_proposer_snapshots.h"
#include "base/ports/concurrency.h"
