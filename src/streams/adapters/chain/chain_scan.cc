#include <fmt/format.h>

#include <utility>

#include "base/core/encoding/number.h"
#include "streams/adapters/chain/chain_store.h"

// The read-only half of ChainStore, for the WALs of other nodes.

namespace adapters {
namespace {

constexpr std::size_t kBytesAtOnce = 4u << 20;

/// `path` is `{node}/{epoch}/...`.
std::optional<core::Life> life_in(std::string_view path) {
  const std::size_t first = path.find('/');
  const std::size_t second = path.find('/', first + 1);
  if (second == std::string_view::npos) return std::nullopt;
  const auto node = core::parse_number<std::uint32_t>(path.substr(0, first));
  const auto epoch = core::parse_number<std::uint64_t>(path.substr(first + 1, second - first - 1));
  if (!node || !epoch) return std::nullopt;
  return core::Life{core::NodeId{*node}, core::Epoch{*epoch}};
}

}  // namespace

ports::Task<core::Result<std::vector<ports::ListedWal>>> ChainStore::list_all() {
  const std::string folder = fmt::format("wal/{}/", text_of(cluster_));
  CO_TRY(const auto objects, co_await store_.list(folder));
  std::map<core::Life, bool> removed;
  for (const ports::ObjectInfo& object : objects) {
    const auto life = life_in(std::string_view(object.name).substr(folder.size()));
    if (life) removed[*life] |= object.name.ends_with("/removed");
  }
  std::vector<ports::ListedWal> listed;
  listed.reserve(removed.size());
  for (const auto& [life, is_removed] : removed) listed.push_back({life, is_removed});
  co_return listed;
}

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
