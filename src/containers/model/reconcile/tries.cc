#include "containers/model/reconcile/tries.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "containers/model/state/run_status.h"

namespace container {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

// The back-off of a policy that names no delay, and of what this node fails at: a pull, a port that
// is taken (rule Q15).
constexpr core::Time kFirstDelay = milliseconds(200);
constexpr core::Time kLongestDelay = seconds(60);
constexpr core::Time kWindow = seconds(10);
// A privileged container can leave its cgroup, so Docker's list decides from this age on.
constexpr core::Time kMaxExitDelay = seconds(60);

core::Time back_off(std::uint32_t tries) {
  return std::min(kFirstDelay * (1 << std::min(tries, 16u)), kLongestDelay);
}

}  // namespace

core::Time restart_window(const RestartPolicy& policy) {
  return policy.window_ms > 0 ? core::Time(milliseconds(policy.window_ms)) : kWindow;
}

void Tries::observe(const State& state, core::NodeId self, const std::vector<Found>& found,
                    core::Time now) {
  std::erase_if(rows_, [&](const auto& entry) {
    const auto row = state.instances.find(entry.first.instance);
    return row == state.instances.end() || row->second.node != self ||
           row->second.epoch != entry.first.epoch;
  });
  for (auto& [run, row] : rows_) row.check_at.reset();
  for (const Found& one : found) {
    const auto row = state.instances.find(one.run.instance);
    const ServiceSpec* spec = find_spec(state, one.run.instance);
    const bool is_ours = row != state.instances.end() && row->second.node == self &&
                         row->second.epoch == one.run.epoch && spec != nullptr;
    if (!is_ours) continue;
    // Docker lists a container that it is removing as ended, even if it never started.
    if (one.state == Found::State::ended && of(one.run).is_unstarted(one.id)) continue;
    if (Row& tried = rows_[one.run]; tried.crashes < row->second.seen.crashes) {
      const Seen& seen = row->second.seen;  // An earlier process has counted these.
      tried.crashes = seen.crashes;
      tried.crash_exit_code = seen.crash_exit_code;
      tried.was_out_of_memory = seen.was_out_of_memory;
    }
    observe(one, spec->restart, now);
    // Any other service that a reboot has stopped waits for its dependencies again.
    if (one.state == Found::State::ended && spec->runs_once) rows_[one.run].has_started = true;
    // An earlier process may have requested the start of a container that it created.
    const bool is_new = one.state == Found::State::created && !one.was_stopped;
    if (spec->runs_once && is_new) rows_[one.run].may_have_run.try_emplace(one.id, false);
  }
}

void Tries::observe(const Found& found, const RestartPolicy& policy, core::Time now) {
  Row& row = rows_[found.run];
  if (row.start != found.start || row.reruns != found.reruns) {
    row.start = found.start;
    row.reruns = found.reruns;
    // Found::ran_for of an exited container includes all its earlier starts.
    row.up_since = found.reruns > 0 ? std::optional(now) : std::nullopt;
    row.ended.reset();
    row.is_stable = false;
    // An earlier process of this node may have counted before.
    row.restarts = std::max(row.restarts, found.restarts);
  }
  if (found.state == Found::State::running) {
    if (std::exchange(row.was_stopped, false)) {  // By `docker start`.
      row.ended.reset();
      row.up_since.reset();
    }
    row.has_started = true;
    row.failures = 0;
    if (!row.up_since) row.up_since = now - found.ran_for;
    if (found.has_no_process && now - *row.up_since < kMaxExitDelay) return;
    if (now - *row.up_since >= restart_window(policy)) row.restarts = 0;
    row.is_stable = now - *row.up_since >= kStablePeriod;
    if (!row.is_stable) row.check_at = *row.up_since + kStablePeriod;
    if (row.restarts > 0) {
      const core::Time window_end = *row.up_since + restart_window(policy);
      row.check_at = std::min(row.check_at.value_or(window_end), window_end);
    }
  } else if (found.state == Found::State::ended && !row.ended) {
    row.failures = 0;
    row.ended = now;
    row.was_stopped = found.was_stopped;
    if (found.was_stopped) return;
    row.has_started = true;
    row.crashes += 1;
    row.crash_exit_code = found.exit_code;
    // It may have been up for the window since it was last looked at.
    const core::Time up = row.up_since ? now - *row.up_since : found.ran_for;
    row.up_since.reset();  // A list may show the next start before its `reruns` does.
    if (up >= restart_window(policy)) row.restarts = 0;
    row.not_before = now + (policy.delay_ms > 0 ? core::Time(milliseconds(policy.delay_ms))
                                                : back_off(row.restarts));
    row.restarts += 1;
  }
  if (found.state == Found::State::ended && !found.was_stopped) {
    row.was_out_of_memory = found.was_out_of_memory;
  }
}

void Tries::on_image(const Run& run) {
  rows_[run].has_image = true;
}

void Tries::on_failure(const Run& run, const core::Error& why, core::Time now) {
  Row& row = rows_[run];
  row.not_before = now + back_off(row.failures);
  row.failures += 1;
  row.why = why.context;
  row.failed_start = row.start;
  row.is_transient = why.code == core::Errc::unavailable || why.code == core::Errc::unknown ||
                     why.code == core::Errc::conflict;
  if (why.code != core::Errc::not_found) return;
  row.has_image = false;  // Somebody removed it, or a network of the container that was made.
  row.broken = row.start;
}

void Tries::on_start(const Run& run, const std::string& id) {
  Row& row = rows_[run];
  if (row.may_have_run.contains(id)) row.may_have_run[id] = true;
}

void Tries::on_start_failure(const Run& run, const std::string& id, const core::Error& why) {
  // Docker looks up the container and its networks before it creates a process. Any other error
  // can come from the runtime after the command has begun.
  if (why.code != core::Errc::not_found && why.code != core::Errc::unavailable) return;
  Row& row = rows_[run];
  row.is_transient = true;
  if (row.may_have_run.contains(id)) row.may_have_run[id] = false;
}

bool Tries::Row::is_unstarted(const std::string& id) const {
  return !has_started && may_have_run.contains(id) &&
         std::ranges::none_of(may_have_run, [](const auto& one) { return one.second; });
}

std::optional<core::Time> Tries::next_check() const {
  std::optional<core::Time> next;
  for (const auto& [run, row] : rows_) {
    if (row.check_at) next = std::min(next.value_or(*row.check_at), *row.check_at);
  }
  return next;
}

const Tries::Row& Tries::of(const Run& run) const {
  static const Row kNone;
  const auto found = rows_.find(run);
  return found == rows_.end() ? kNone : found->second;
}

}  // namespace container
