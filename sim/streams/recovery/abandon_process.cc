#include "sim/streams/recovery/abandon_process.h"

#include <utility>

#include "sim/base/timers.h"
#include "streams/node/wal_abandoner.h"
#include "streams/ports/shared_wal.h"

namespace sim {
namespace {

constexpr core::NodeId kAbandonWalHost{910};

ports::Task<drivers::WalLook> look_at_simulated_wal(ports::WalStore& wals, stream::ViewPtr view,
                                                    cluster::LifeRow row) {
  if (ports::as_shared(wals) == nullptr) {
    // A SimWalStore has no read-only mode, and replays only sealed WALs.
    for (const cluster::LifeRow& one : view->nodes.lives) (void)co_await wals.take_over(one.life);
  }
  co_return co_await drivers::look_at_wal(wals, view, row);
}

}  // namespace

core::Result<std::uint64_t> run_abandon_wal(SimWorld& world, SimLogStore& database,
                                            ports::WalStore& wals, core::Life life,
                                            core::Time node_timeout) {
  SimTimers timers(world);
  SimLog log(world, database, world.executor(kAbandonWalHost));
  const auto look = [&wals](stream::ViewPtr view, cluster::LifeRow row) {
    return look_at_simulated_wal(wals, std::move(view), std::move(row));
  };
  const auto accept = [&](const stream::AbandonmentPlan& plan) {
    return world.run(kAbandonWalHost,
                     drivers::abandon_wal(log, timers, {plan, look, node_timeout}));
  };
  auto marked =
      world.run(kAbandonWalHost, drivers::preview_abandonment(log, life)).and_then(accept);
  world.kill(kAbandonWalHost);
  return marked;
}

}  // namespace sim
