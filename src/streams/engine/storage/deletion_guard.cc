#include "streams/engine/storage/deletion_guard.h"

#include <fmt/format.h>

#include "streams/engine/audit/damage.h"
#include "streams/engine/audit/object_index.h"

namespace drivers {
namespace {

// Sweeps between two checks of a kept object. A recovery has usually stored its records by then.
constexpr int kSweepsBetweenChecks = 10;

}  // namespace

ports::Task<bool> DeletionGuard::may_delete(stream::DataObject object) {
  const std::string name = name_of(object);
  const auto known = kept_.find(name);
  if (known != kept_.end() && context_.ports.timers.now() < known->second.next_check) {
    co_return false;
  }
  const auto reason = co_await why_needed(object);
  if (!reason) co_return false;  // The store is unavailable; the next sweep retries.
  if (reason->empty()) {
    kept_.erase(name);
    co_return true;
  }
  Kept& kept = kept_[name];
  kept.next_check =
      context_.ports.timers.now() + context_.options.sweep_interval * kSweepsBetweenChecks;
  if (++kept.checks == 2) {
    context_.log_line(fmt::format("keeping uncommitted object {}: {}", name, *reason));
  }
  co_return false;
}

/// Empty if the object is not needed.
ports::Task<core::Result<std::string>> DeletionGuard::why_needed(stream::DataObject object) {
  const auto runs = co_await load_runs(context_.ports.store, object);
  if (!runs && runs.error().code == core::Errc::not_found) co_return std::string();
  if (!runs && is_damage(runs.error())) co_return "it cannot be read: " + runs.error().context;
  if (!runs) co_return std::unexpected(runs.error());
  const stream::ViewPtr view = context_.view();
  for (const stream::ObjectRun& run : *runs) {
    if (!stream::has_uncommitted_records(*view, run)) continue;
    co_return fmt::format("no committed object has its records {} to {} of stream ID {}", run.base,
                          run.end, raw(run.stream));
  }
  CO_TRY(const auto missing, co_await find_missing_copies(context_.ports.store, view, *runs));
  if (missing.empty()) co_return std::string();
  co_return fmt::format("it has a copy of the records of object ID {}, which is missing",
                        raw(*missing.begin()));
}

}  // namespace drivers
