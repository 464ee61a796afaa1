#include "streams/node/wal_look.h"

#include <utility>

#include "streams/model/wal/batch.h"
#include "streams/node/fsck/findings.h"

namespace drivers {
namespace {

using State = WalLook::State;

constexpr std::size_t kBytesAtOnce = 4u << 20;

WalLook broken(std::string why) {
  return WalLook{State::broken, std::move(why)};
}

WalLook look_of(const core::Error& error) {
  const bool may_be_whole = error.code == core::Errc::invalid || !is_damage(error);
  return WalLook{may_be_whole ? State::unseen : State::broken, error.context};
}

}  // namespace

ports::Task<WalLook> look_at_wal(ports::WalStore& wals, core::ClusterIdentity cluster,
                                 cluster::LifeRow row) {
  const auto place = co_await wals.claim(cluster, core::StoreId(), false);
  if (!place) co_return look_of(place.error());
  if (place->store != row.wal.store) {
    co_return broken("the location now holds a different store, " + core::text_of(place->store));
  }
  const auto origin = co_await wals.origin(row.life);
  if (!origin) co_return look_of(origin.error());
  if (!*origin) co_return broken("the write-ahead log is missing");
  for (std::uint64_t from = 0;;) {
    const auto records = co_await wals.replay(row.life, from, kBytesAtOnce);
    if (!records) co_return look_of(records.error());
    if (records->empty()) co_return WalLook{State::whole};
    for (const ports::WalRecord& record : *records) {
      if (!record.damage.empty()) co_return broken(record.damage);
      const auto parsed = stream::parse_wal_batch(record.payload, false);
      if (!parsed) co_return look_of(parsed.error());
    }
    from = records->back().sequence + 1;
  }
}

}  // namespace drivers
