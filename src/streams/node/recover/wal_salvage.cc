#include "streams/node/recover/wal_salvage.h"

#include <algorithm>
#include <utility>

#include "base/core/check.h"

namespace drivers {
namespace {

constexpr std::size_t kSalvagedBytesAtOnce = 4u << 20;

ports::Task<core::Result<void>> copy_usable_records(ports::WalStore& wals,
                                                    const stream::WalSummary& source,
                                                    const stream::RecoveryPlan& plan,
                                                    ports::Wal& copy) {
  for (std::uint64_t from = 0;;) {
    const auto records = co_await wals.replay(source.life, from, kSalvagedBytesAtOnce);
    if (!records) {
      const bool is_known = records.error().code == core::Errc::corrupt && !source.damage.empty();
      if (is_known) co_return core::Result<void>();
      co_return std::unexpected(records.error());
    }
    if (records->empty()) co_return core::Result<void>();
    stream::WalBatchBuilder builder;
    for (const ports::WalRecord& record : *records) {
      const auto batch = stream::parse_wal_batch(record.payload, !record.damage.empty());
      if (!batch && source.damage.empty()) co_return std::unexpected(batch.error());
      if (!batch) continue;
      for (const stream::ParsedWalEntry& parsed : batch->entries) {
        if (plan.keeps(source.life, parsed)) builder.add(parsed.entry);
      }
    }
    if (!builder.empty()) {
      stream::WalPayload payload = builder.finish();
      CO_TRY_VOID(co_await copy.append(std::move(payload.parts)));
    }
    from = records->back().sequence + 1;
  }
}

}  // namespace

ports::Task<core::Result<void>> salvage_wals(const WalSource& source,
                                             const stream::RecoveryPlan& plan,
                                             stream::LogIdentity log) {
  for (const auto& one : plan.salvages) {
    const stream::Salvage& salvage = one.second;
    if (salvage.sources.empty()) continue;
    ports::WalStore& wals = source.store_of(salvage.place);
    const ports::WalOrigin origin{log.cluster, stream::salvage_life(one.first, log.generation)};
    CO_TRY(const auto copy, co_await wals.create(origin));
    for (const core::Life life : salvage.sources) {
      CHECK(plan.abandoned.contains(life));  // Otherwise its records would be replayed twice.
      const auto summary = std::ranges::find_if(source.summaries(), [&](const auto& wal) {
        return wal.life == life && wal.place.store == salvage.place.store;
      });
      if (summary == source.summaries().end()) {
        co_return core::fail(core::Errc::corrupt,
                             "the write-ahead logs of one node are in different locations");
      }
      CO_TRY_VOID(co_await copy_usable_records(wals, *summary, plan, *copy));
    }
    CO_TRY_VOID(co_await wals.take_over(origin.life));
  }
  co_return core::Result<void>();
}

}  // namespace drivers
