#include "sim/containers/guard.h"

#include "containers/guard/verdict_text.h"

namespace sim {

using core::Errc;
using core::Result;
using ports::Task;

void SimGuardProcess::start() {
  if (!is_running_) freezes_.reset();
  is_running_ = true;
  look();
}

void SimGuardProcess::power_off() {
  *board_ = guard::Board{};
  freezes_.reset();
}

bool SimGuardProcess::is_frozen(std::string_view run) {
  if (!freezes_) return false;
  if (is_running_) freezes_->pass(world_.now(), [](std::string_view) {});
  return freezes_->is_frozen(run);
}

void SimGuardProcess::look() {
  if (!is_running_) return;
  board_->pass(world_.now());
  board_->each([this](const guard::Watched& run) {
    if (run.is_doomed != 0) machine_.kill_group(parent_of(run.run()));
  });
  const auto due = board_->next_due();
  if (!due || *due >= wakes_at_) return;
  wakes_at_ = *due;
  world_.at(*due, [this, due = *due] {
    if (due != wakes_at_) return;  // An earlier one was set since, and sets the next.
    wakes_at_ = core::Time::max();
    look();
  });
}

Task<Result<void>> SimGuard::reach() {
  co_await world_.pass(std::chrono::microseconds(50));
  if (!process_.is_running_ && process_.can_start) {
    co_await world_.pass(std::chrono::milliseconds(50));
    process_.start();
  }
  has_answered_ = process_.is_running_;
  if (!has_answered_) co_return core::fail(Errc::unavailable, "the guard does not answer");
  co_return Result<void>();
}

Task<Result<std::string>> SimGuard::watch(std::string run, core::Time grace) {
  CO_TRY_VOID(co_await reach());
  const guard::Verdict verdict = process_.board_->watch(run, grace, world_.now());
  process_.look();
  CO_TRY_VOID(guard::result_of(verdict, run));
  co_return SimGuardProcess::parent_of(run);
}

Task<Result<void>> SimGuard::release(std::string run) {
  CO_TRY_VOID(co_await reach());
  if (process_.machine_.is_populated(SimGuardProcess::parent_of(run))) {
    co_return guard::result_of(guard::Verdict::busy, run);
  }
  (void)process_.board_->release(run);
  co_return Result<void>();
}

Task<Result<void>> SimGuard::kill(std::string run) {
  CO_TRY_VOID(co_await reach());
  const guard::Verdict verdict = process_.board_->doom(run);
  process_.look();
  CO_TRY_VOID(guard::result_of(verdict, run));
  if (!process_.machine_.is_populated(SimGuardProcess::parent_of(run))) co_return Result<void>();
  co_await world_.pass(std::chrono::seconds(1));
  co_return core::fail(Errc::unknown, run + " is not empty after it was killed");
}

Task<Result<void>> SimGuard::renew(core::Time deadline, bool opens) {
  CO_TRY_VOID(co_await reach());
  const guard::Verdict verdict = process_.board_->renew(deadline, opens, world_.now());
  process_.look();
  co_return guard::result_of(verdict, "the deadline");
}

Task<Result<std::vector<ports::FenceGuard::Watched>>> SimGuard::list() {
  CO_TRY_VOID(co_await reach());
  std::vector<Watched> all;
  process_.board_->each([&](const guard::Watched& run) {
    Watched one;
    one.run = run.run();
    one.cgroup_parent = SimGuardProcess::parent_of(run.run());
    one.is_populated = process_.machine_.is_populated(one.cgroup_parent);
    one.is_killed = run.is_doomed != 0;
    one.is_recovering =
        process_.is_frozen(one.run) ||
        (process_.freezes_ && process_.freezes_->is_recovering(one.run, world_.now()));
    all.push_back(std::move(one));
  });
  co_return all;
}

Task<Result<void>> SimGuard::freeze(std::string run, core::Time until, core::Time recovery) {
  CO_TRY_VOID(co_await reach());
  const guard::Watched* entry = process_.board_->find(run);
  if (entry == nullptr) co_return guard::result_of(guard::Verdict::not_found, run);
  if (entry->is_doomed != 0) co_return guard::result_of(guard::Verdict::killed, run);
  if (!process_.freezes_) process_.freezes_ = std::make_unique<guard::Freezes>();
  co_return guard::result_of(process_.freezes_->freeze(run, until, recovery, world_.now()), run);
}

Task<Result<void>> SimGuard::thaw(std::string run) {
  CO_TRY_VOID(co_await reach());
  if (!process_.is_frozen(run)) co_return guard::result_of(guard::Verdict::past, run);
  co_return guard::result_of(process_.freezes_->thaw(run, world_.now()), run);
}

std::optional<core::Time> SimGuard::deadline() const {
  if (!has_answered_) return std::nullopt;
  return process_.board_->deadline();
}

}  // namespace sim
