#include <fmt/format.h>

#include <utility>

#include "streams/adapters/chain/chain_store.h"

// The read-only half of ChainStore, for the WALs of other nodes.

namespace adapters {
namespace {

constexpr std::size_t kBytesAtOnce = 4u << 20;

}  // namespace

ports::Task<core::Result<ports::WalOrigin>> ChainStore::scan(
    core::Life life, std::function<void(const ports::WalRecord&)> visit) {
  // A walk that was kept for a recovery saves the reads. Any other walk is dropped afterwards.
  const bool was_kept = walks_.contains(life);
  const std::shared_ptr<ChainWalk> walk = take_walk(life);
  CO_TRY(Chain followed, co_await walk->follow());
  if (was_kept) walks_[life] = walk;
  if (followed.is_removed) {
    co_return core::fail(core::Errc::not_found,
                         fmt::format("WAL {} was removed", chain_folder(owner_of(life))));
  }
  const ChainPtr chain = std::make_shared<const Chain>(std::move(followed));
  for (std::uint64_t from = 0;;) {
    CO_TRY(const auto records, co_await read_records(life, chain, from, kBytesAtOnce));
    if (records.empty()) co_return chain->origin;
    for (const ports::WalRecord& record : records) visit(record);
    from = records.back().sequence + 1;
  }
}

}  // namespace adapters
