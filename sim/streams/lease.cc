#include "sim/streams/lease.h"

#include <memory>
#include <utility>

namespace sim {

using core::Errc;
using core::fail;
using ports::Task;

core::Life SimLeaseStore::acquire(core::Life self, core::Time ttl) {
  const auto held = holder();
  const bool is_own = held && held->node == self.node && held->epoch <= self.epoch;
  if (held && !is_own) return *held;
  holder_ = self;
  expires_ = world_.now() + ttl;
  return self;
}

void SimLeaseStore::release(core::Life self) {
  if (holder_ == self) holder_.reset();
}

std::optional<core::Life> SimLeaseStore::holder() const {
  return holder_ && world_.now() < expires_ ? holder_ : std::nullopt;
}

SimLease::Fate SimLease::draw_fate() {
  core::Random& random = world_.random();
  if (faults_.is_cut || random.chance(faults_.unavailable)) return Fate::refused;
  if (random.chance(faults_.lost_requests)) return Fate::lost_request;
  if (random.chance(faults_.lost_answers)) return Fate::lost_answer;
  if (random.chance(faults_.late_requests)) return Fate::late_request;
  if (random.chance(faults_.late_answers)) return Fate::late_answer;
  return Fate::done;
}

core::Time SimLease::draw(core::Time least, core::Time most) {
  const auto spread = static_cast<std::uint64_t>((most - least).count());
  return least + core::Time(static_cast<core::Time::rep>(world_.random().below(spread + 1)));
}

/// Lets `request` happen at the lease, once or never, and passes the time until its answer.
Task<core::Result<void>> SimLease::send(std::function<void()> request) {
  const Fate fate = draw_fate();
  const core::Time least = faults_.least_latency / 2;
  const core::Time most = faults_.most_latency / 2;
  const core::Time arrival = world_.now() + draw(least, most);
  const core::Time reply = arrival + draw(least, most);
  const core::Time late = draw(core::Time(0), faults_.late_by);
  if (fate != Fate::refused && fate != Fate::lost_request) {
    world_.at(fate == Fate::late_request ? reply + late : arrival, std::move(request));
  }
  co_await world_.sleep_until(fate == Fate::late_answer ? reply + late : reply);
  if (fate == Fate::refused) co_return fail(Errc::unavailable, "the simulated lease refused");
  if (fate == Fate::done || fate == Fate::late_answer) co_return core::Result<void>();
  co_return fail(Errc::unknown, "the simulated lease did not answer");
}

Task<core::Result<core::Life>> SimLease::acquire(core::Life self, core::Time ttl) {
  auto answer = std::make_shared<core::Life>();
  std::function<void()> request = [&store = store_, self, ttl, answer] {
    *answer = store.acquire(self, ttl);
  };
  CO_TRY_VOID(co_await send(std::move(request)));
  co_return faults_.is_given_to_all ? self : *answer;
}

Task<core::Result<void>> SimLease::release(core::Life self) {
  std::function<void()> request = [&store = store_, self] { store.release(self); };
  co_return co_await send(std::move(request));
}

Task<core::Result<std::optional<core::Life>>> SimLease::holder() {
  auto answer = std::make_shared<std::optional<core::Life>>();
  std::function<void()> request = [&store = store_, answer] { *answer = store.holder(); };
  auto sent = co_await send(std::move(request));
  // Who only looks is not in doubt about what happened.
  if (!sent) co_return fail(Errc::unavailable, std::move(sent.error().context));
  co_return *answer;
}

}  // namespace sim
