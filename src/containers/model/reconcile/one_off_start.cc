#include "containers/model/reconcile/one_off_start.h"

#include <fmt/format.h>

#include <chrono>

#include "containers/model/spec/parts.h"
#include "containers/model/state/run_status.h"

namespace container {
namespace {

// Attempts to start a one-off run that fails for a lasting reason, such as a missing image.
constexpr std::uint32_t kOneOffAttempts = 3;
// The same for a reason that may pass, such as a restart of Docker. The back-offs add up to 51 s.
constexpr std::uint32_t kTransientOneOffAttempts = 9;
// How long the container of a one-off run waits for its client. It covers a restart of a daemon.
constexpr std::chrono::seconds kClientWait{60};

bool has_attempts_left(const Tries::Row& tried) {
  return tried.failures < (tried.is_transient ? kTransientOneOffAttempts : kOneOffAttempts);
}

bool has_never_run(const InstanceRow& row, const Tries::Row& tried) {
  return row.seen.container.empty() || tried.is_unstarted(row.seen.container);
}

/// Ends a run whose client does not attach, because the run may hold the service's data.
OneOffStart await_client(const ReconcileFacts& facts, const InstanceRow& row) {
  const core::Time waited = std::chrono::milliseconds(facts.at_ms - row.seen.at_ms);
  if (waited < kClientWait) return {.wait_until = facts.now + (kClientWait - waited)};
  const std::string reason = fmt::format(
      "no client attached within {} s, so the command was not started", kClientWait.count());
  return {.report = lost_run(row.seen, reason)};
}

}  // namespace

bool may_get_one_off_container(const InstanceRow& row, const Tries::Row& tried) {
  return has_never_run(row, tried) && has_attempts_left(tried);
}

OneOffStart plan_one_off_start(const ReconcileFacts& facts, const Found& found,
                               const InstanceRow& row, const Tries::Row& tried) {
  if (row.seen.container != found.id) {
    if (!has_never_run(row, tried)) return {.removes = true};
    return {.report = Seen{.state = RunState::preparing, .container = found.id, .why = {}}};
  }
  if (!tried.is_unstarted(found.id)) {
    // A second request could start the container again after it has exited.
    if (tried.failed_start != found.start) return {};
    return {.report = lost_run(row.seen, tried.why)};
  }
  if (!has_attempts_left(tried)) return {.report = lost_run(row.seen, tried.why)};
  if (facts.now < tried.not_before) return {.wait_until = tried.not_before};
  const bool is_attached = facts.attached != nullptr && facts.attached->contains(found.id);
  if (find_spec(facts.state, found.run.instance)->awaits_client && !is_attached) {
    return await_client(facts, row);
  }
  return {.starts = true};
}

}  // namespace container
