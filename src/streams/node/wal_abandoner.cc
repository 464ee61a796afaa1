#include "streams/node/wal_abandoner.h"

#include <fmt/format.h>

#include <boost/asio/this_coro.hpp>
#include <utility>

#include "base/ports/concurrency.h"
#include "streams/engine/log/proposer.h"
#include "streams/node/recover/database_source.h"

namespace drivers {
namespace {

// Any concurrent entry, such as a heartbeat, makes the command log reject an AbandonWal.
constexpr int kMaxAbandonTries = 50;
constexpr core::Time kSilencePollInterval = std::chrono::milliseconds(100);

class WalAbandoner {
 public:
  WalAbandoner(Proposer& proposer, ports::Timers& timers, AbandonWalRequest request)
      : proposer_(proposer),
        timers_(timers),
        request_(std::move(request)),
        life_(request_.accepted.wal.life),
        before_(proposer.view()->nodes) {}

  ports::Task<core::Result<std::uint64_t>> run() {
    CO_TRY_VOID(co_await wait_for_silence());
    const stream::ViewPtr view = proposer_.view();
    CO_TRY_VOID(stream::check_still_accepted(*view, request_.accepted));
    const cluster::LifeRow& wal = *view->nodes.find(life_);
    const WalLook look = co_await request_.look(view, wal);
    CO_TRY_VOID(stream::check_wal_is_lost(wal, look, request_.is_store_gone));
    if (nodes().is_live(life_)) CO_TRY_VOID(co_await fence());
    co_return co_await propose();
  }

 private:
  const cluster::Nodes& nodes() const { return proposer_.view()->nodes; }

  ports::Task<core::Result<void>> wait_for_silence() {
    const core::Time until = timers_.now() + request_.node_timeout;
    while (nodes().is_live(life_) && timers_.now() < until) {
      co_await timers_.sleep_until(timers_.now() + kSilencePollInterval);
      CO_TRY_VOID(stream::check_node_is_silent(before_, nodes(), life_));
    }
    co_return stream::check_no_node_will_fence(before_, nodes(), life_);
  }

  ports::Task<core::Result<void>> fence() {
    const stream::Command command = cluster::FenceSelf{life_};
    CO_TRY_VOID(co_await proposer_.propose(command));
    if (nodes().find(life_.node)->beats == before_.find(life_.node)->beats) {
      co_return core::Result<void>();
    }
    co_return core::fail(core::Errc::conflict,
                         fmt::format("node {} epoch {} was still running and is now fenced; its "
                                     "write-ahead log will be recovered and was not abandoned",
                                     raw(life_.node), raw(life_.epoch)));
  }

  ports::Task<core::Result<std::uint64_t>> propose() {
    for (int tries = 1;; ++tries) {
      CO_TRY_VOID(stream::check_still_accepted(*proposer_.view(), request_.accepted));
      const stream::Command command =
          cluster::AbandonWal{life_, proposer_.position().first, timers_.wall_now()};
      CO_TRY(const cmdlog::Outcome outcome, co_await proposer_.propose(command));
      if (outcome.holds()) co_return outcome.value;
      if (outcome.verdict == cmdlog::Verdict::changed_since && tries < kMaxAbandonTries) continue;
      co_return core::fail(core::Errc::conflict,
                           fmt::format("the command log rejected the change ({}); run the command "
                                       "again to see the current state",
                                       cmdlog::name_of(outcome.verdict)));
    }
  }

  Proposer& proposer_;
  ports::Timers& timers_;
  const AbandonWalRequest request_;
  const core::Life life_;
  const cluster::Nodes before_;
};

}  // namespace

ports::Task<core::Result<stream::AbandonmentPlan>> preview_abandonment(ports::CommandLog& log,
                                                                       core::Life life) {
  CO_TRY(const DatabaseContent content, co_await read_database(log));
  if (!content.damage.empty()) co_return core::fail(core::Errc::corrupt, content.damage);
  co_return stream::plan_abandonment(content.state.view, life);
}

ports::Task<core::Result<std::uint64_t>> abandon_wal(ports::CommandLog& log, ports::Timers& timers,
                                                     AbandonWalRequest request) {
  const auto executor = co_await ports::asio::this_coro::executor;
  Proposer proposer(executor, log, timers);
  // Only a node may store a snapshot, because it archives the entries first.
  proposer.before_snapshot = [](core::Index) -> ports::Task<core::Result<void>> {
    co_return core::fail(core::Errc::unavailable, "this command has no log archive");
  };
  CO_TRY_VOID(co_await proposer.start());
  WalAbandoner abandoner(proposer, timers, std::move(request));
  // The first to end cancels the other and waits for it, because both use the proposer.
  const auto ended = co_await ports::first_of(abandoner.run(), proposer.run());
  if (ended.index() == 0) co_return std::get<0>(ended);
  co_return std::unexpected(std::get<1>(ended).error());
}

}  // namespace drivers
