#include "streams/node/wal_look.h"

#include <utility>

#include "streams/node/fsck/findings.h"
#include "streams/ports/access_refusal.h"
#include "streams/ports/wal_length.h"

namespace drivers {
namespace {

using State = WalLook::State;

constexpr std::size_t kBytesAtOnce = 4u << 20;

WalLook broken(std::string why) {
  return WalLook{State::broken, std::move(why)};
}

/// Fails unless the WAL is complete and intact.
ports::Task<core::Result<stream::WalSummary>> read_whole_wal(ports::WalStore& wals,
                                                             cluster::LifeRow row) {
  CO_TRY(const auto origin, co_await wals.origin(row.life));
  if (!origin) co_return core::fail(core::Errc::not_found, "the write-ahead log is missing");
  stream::WalSummary summary{.life = row.life, .place = row.wal};
  for (;;) {
    CO_TRY(const auto records, co_await wals.replay(row.life, summary.read_end, kBytesAtOnce));
    if (records.empty()) break;
    for (const ports::WalRecord& record : records) {
      if (!record.damage.empty()) co_return core::fail(core::Errc::corrupt, record.damage);
      CO_TRY_VOID(summary.add_record(record.payload, record.damage));
    }
    if (!summary.damage.empty()) co_return core::fail(core::Errc::corrupt, summary.damage);
    summary.read_end = records.back().sequence + 1;
  }
  CO_TRY_VOID(co_await ports::check_wal_length(wals, row, summary.read_end));
  co_return summary;
}

/// The condition of an intact WAL, which depends on the node's earlier WALs.
ports::Task<WalLook> look_at_sequence(ports::WalStore& wals, stream::ViewPtr view,
                                      stream::WalSummary last) {
  std::vector<stream::WalSummary> sequence;
  for (const cluster::LifeRow& row : view->nodes.lives) {
    if (row.life.node != last.life.node || row.life >= last.life) continue;
    auto earlier = co_await read_whole_wal(wals, row);
    if (!earlier) co_return WalLook{State::whole};  // The earlier WAL may still be restored.
    sequence.push_back(std::move(*earlier));
  }
  sequence.push_back(std::move(last));
  std::string why = stream::why_wal_is_stranded(*view, sequence);
  if (why.empty()) co_return WalLook{State::whole};
  co_return broken(std::move(why));
}

}  // namespace

WalLook look_of(const core::Error& error) {
  if (ports::is_access_refusal(error)) {
    return WalLook{State::refused, error.context + ". " + ports::kAccessRefusalRemedy};
  }
  const bool may_be_whole = error.code == core::Errc::invalid || !is_damage(error);
  return WalLook{may_be_whole ? State::unseen : State::broken, error.context};
}

ports::Task<WalLook> look_at_wal(ports::WalStore& wals, stream::ViewPtr view,
                                 cluster::LifeRow row) {
  const auto place = co_await wals.claim(view->nodes.cluster.identity, core::StoreId(), false);
  if (!place) co_return look_of(place.error());
  if (place->store != row.wal.store) {
    co_return broken("the location now holds a different store, " + core::text_of(place->store));
  }
  auto summary = co_await read_whole_wal(wals, row);
  if (!summary) co_return look_of(summary.error());
  co_return co_await look_at_sequence(wals, view, std::move(*summary));
}

}  // namespace drivers
