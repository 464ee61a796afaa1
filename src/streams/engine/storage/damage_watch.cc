#include "streams/engine/storage/damage_watch.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>
#include <vector>

#include "base/drivers/slice.h"
#include "streams/engine/lifecycle/producer_load.h"
#include "streams/model/plan/time_plan.h"

namespace drivers {
namespace {

// Each check costs requests to the store, and the caretaker's other work waits for them.
constexpr int kSweepsBetweenRechecks = 5;
constexpr std::size_t kRechecksPerPass = 16;

bool is_live_block(const stream::View& view, core::ObjectId object, const StreamBlock& block) {
  const auto run = stream::stored_run_at(view, block.stream, block.info.base);
  return run && run->extent.object == object && !run->extent.is_lost();
}

}  // namespace

std::set<core::ObjectId> damaged_objects(const EngineContext& context) {
  const stream::ViewPtr view = context.view();
  std::set<core::ObjectId> objects;
  for (const auto& [id, damage] : context.blocks.damaged().all()) {
    const stream::ObjectRow* row = view->objects.find(id);
    if (row != nullptr && row->is_needed()) objects.insert(id);
  }
  return objects;
}

ports::Task<void> DamageWatch::pass() {
  co_await examine_suspect();
  forget_unneeded();
  report_new();
  co_await recheck_some();
  if (std::exchange(has_repair_, false)) co_await reload_producers();
}

/// Takes one object in each pass, because it reads all of its live records.
ports::Task<void> DamageWatch::examine_suspect() {
  std::set<core::ObjectId>& suspects = context_.blocks.damaged().suspects();
  if (suspects.empty()) co_return;
  const core::ObjectId id = *suspects.begin();
  std::vector<stream::StreamExtent> live = stream::live_extents(*context_.view())[id];
  bool is_done = live.empty();
  if (!is_done) is_done = co_await context_.blocks.examine(id, std::move(live));
  if (is_done) suspects.erase(id);
}

/// Damage ends without a repair when its records are deleted, trimmed or abandoned.
void DamageWatch::forget_unneeded() {
  const stream::ViewPtr view = context_.view();
  const std::set<core::ObjectId> needed = damaged_objects(context_);
  DamagedObjects& damaged = context_.blocks.damaged();
  for (auto at = damaged.all().begin(); at != damaged.all().end();) {
    const auto [id, damage] = *at++;  // A copy, because the entry may be erased.
    if (!needed.contains(id)) damaged.forget(id);
    for (const auto& [position, block] : damage.blocks) {
      if (!damage.is_missing && !is_live_block(*view, id, block)) damaged.clear(id, block);
    }
    if (damaged.find(id) == nullptr && reported_.erase(id) > 0) has_repair_ = true;
  }
}

void DamageWatch::report_new() {
  for (const auto& [id, damage] : context_.blocks.damaged().all()) {
    const std::uint64_t live = context_.view()->objects.find(id)->live;
    const auto [known, is_new] = reported_.try_emplace(id, Reported{.live_bytes = live});
    if (std::exchange(known->second.live_bytes, live) != live) has_repair_ = true;
    if (!is_new) continue;
    context_.log_line(fmt::format(
        "a data object is missing or corrupt: {}: {}; other records are not affected. List the "
        "unreadable records with `clouduler admin abandon-objects`, and restore them with "
        "`clouduler admin repair`",
        name_of(*context_.data_object(id)), damage.reason));
  }
}

ports::Task<void> DamageWatch::recheck_some() {
  const core::Time now = context_.ports.timers.now();
  std::vector<std::pair<core::Time, core::ObjectId>> due;
  for (const auto& [id, known] : reported_) {
    if (known.next_check <= now) due.emplace_back(known.next_check, id);
  }
  std::ranges::sort(due);
  due.resize(std::min(due.size(), kRechecksPerPass));
  for (const auto& [at, id] : due) {
    reported_[id].next_check = now + kSweepsBetweenRechecks * context_.options.sweep_interval;
    co_await context_.blocks.recheck(id);
    if (context_.blocks.damaged().find(id) == nullptr) {
      reported_.erase(id);
      has_repair_ = true;
      const auto object = context_.data_object(id);
      if (object) context_.log_line("data object " + name_of(*object) + " is readable again");
    }
    // In an outage, each check lasts until the store's timeout.
    if (context_.ports.timers.now() > now + context_.options.sweep_interval) break;
  }
}

/// Restores the producer state that streams went on without.
ports::Task<void> DamageWatch::reload_producers() {
  const stream::ViewPtr view = context_.view();
  Slice slice(context_.ports.executor);
  for (const auto& [id, row] : view->streams) {
    if (slice.is_full()) co_await slice.pause();
    const ActiveStream* active = context_.active.find(id);
    if (active == nullptr || !active->producers.has_loss()) continue;
    const core::Result<void> reloaded = co_await reload_lost_producers(context_, id);
    if (reloaded) continue;
    has_repair_ = true;
    if (reloaded.error().code == core::Errc::unavailable) co_return;
  }
}

}  // namespace drivers
