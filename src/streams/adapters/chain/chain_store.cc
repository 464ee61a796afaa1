#include "streams/adapters/chain/chain_store.h"

#include <fmt/format.h>

#include <algorithm>
#include <boost/asio/this_coro.hpp>
#include <utility>

#include "base/ports/side_by_side.h"
#include "streams/adapters/chain/chain_walk.h"
#include "streams/ports/wal_length.h"

namespace adapters {

using core::Errc;
using core::fail;

namespace {

/// What a takeover keeps of a log for its replay: more than a log has that is trimmed in time.
constexpr std::uint64_t kMostKept = 64 << 20;
constexpr std::uint64_t kSealAhead = 16;

ports::WalRecord record_of(const WalOwner& owner, const Chain::Link& link,
                           const core::Bytes& bytes) {
  const ChainObject object = decode_chain_object(bytes);
  ports::WalRecord record;
  record.sequence = link.sequence;
  record.location = ports::WalLocation{link.number, kChainHeader, link.length};
  record.payload = object.payload;
  if (!object.is_intact) {
    record.damage = fmt::format(
        "WAL object {}: record {} ({} bytes at position {}) does not match its checksum",
        chain_name(owner, link.number), link.sequence, link.length, kChainHeader);
  }
  return record;
}

core::BackoffOptions patience_of(const ChainOptions& options) {
  core::BackoffOptions patience = options.backoff;
  if (options.is_alone) patience.give_up_after = core::Time::zero();
  return patience;
}

}  // namespace

ChainStore::ChainStore(ports::ObjectStore& store, ports::Timers& timers, core::Random random,
                       std::string url, ChainOptions options)
    : WalFolders(store, timers, random, {core::StoreKind::chain_wal, std::move(url), {}},
                 patience_of(options)),
      options_(options) {}

ChainStore::~ChainStore() = default;

ports::Task<core::Result<std::unique_ptr<ports::Wal>>> ChainStore::create(ports::WalOrigin origin) {
  CO_TRY_VOID(co_await create_folder(origin, ""));
  const auto executor = co_await ports::asio::this_coro::executor;
  std::unique_ptr<ports::Wal> wal = std::make_unique<ChainWal>(
      executor, store_, timers_, core::Random(random_.next()), owner_of(origin.life), options_);
  co_return wal;
}

ports::Task<core::Result<std::optional<ports::WalOrigin>>> ChainStore::origin(core::Life life) {
  const auto walk = co_await follow(life);
  if (!walk && walk.error().code == Errc::not_found) co_return std::optional<ports::WalOrigin>();
  if (!walk) co_return std::unexpected<core::Error>(walk.error());
  if (walk->is_removed) co_return std::optional<ports::WalOrigin>();
  co_return std::optional(walk->origin);
}

bool ChainStore::has_leftovers(const std::vector<ports::ObjectInfo>& folder) const {
  return folder.size() > 3;  // The mark, the origin and the seal stay.
}

// ---- ended lives
// ---------------------------------------------------------------------------------

/// A seal says what its maker knew of the chain: whoever reads it first must not know less.
ports::Task<core::Result<void>> ChainStore::put_seal(core::Life ended, std::uint64_t number,
                                                     std::uint64_t first, std::uint64_t confirmed) {
  ChainHeader seal;
  seal.kind = ChainKind::seal;
  seal.owner = owner_of(ended);
  seal.number = number;
  seal.confirmed = confirmed;
  seal.first = first;
  const std::string encoded = encode_chain_header(seal);
  std::vector<core::Bytes> parts(1, core::Bytes(encoded + encoded));
  co_return co_await store_.put_if_absent(chain_name(owner_of(ended), number), std::move(parts));
}

/// The writer may be alive, and this too slow to catch up with it: a seal that it has yet to reach.
/// One is enough, however often this is tried; none where nothing is known of the chain.
ports::Task<void> ChainStore::seal_ahead(core::Life ended, const ChainWalk& walk) {
  if (!walk.newest()) co_return;
  const ChainWalk::Newest newest = *walk.newest();
  if (newest.beyond_seals > newest.record) co_return;
  (void)co_await put_seal(ended, newest.record + kSealAhead, newest.first, newest.confirmed);
}

ports::Task<core::Result<void>> ChainStore::take_over_complete(core::Life ended,
                                                               std::uint64_t length) {
  const std::shared_ptr<ChainWalk> walk = take_walk(ended);
  core::Backoff backoff(options_.backoff, timers_.now());
  for (;;) {
    auto chain = co_await walk->follow();
    if (chain && chain->length() < length) {
      const std::string place = fmt::format("{} before object {}", url(),
                                            chain_name(owner_of(ended), chain->next_number));
      co_return std::unexpected(ports::truncated_wal(ended, place, chain->length(), length));
    }
    if (chain && chain->is_sealed) {
      sealed_[ended] = std::make_shared<const Chain>(std::move(*chain));
      co_return core::Result<void>();
    }
    core::Error error;
    if (chain) {
      const std::uint64_t end = chain->next_number;
      const auto put = co_await put_seal(ended, end, chain->first, end);
      // Whatever the answer, what stands there now decides: look again.
      if (put) continue;
      error = put.error();
      const bool is_refused = error.code == Errc::full || error.code == Errc::unavailable;
      if (options_.is_alone && is_refused) {
        sealed_[ended] = std::make_shared<const Chain>(std::move(*chain));
        co_return core::Result<void>();
      }
    } else {
      error = chain.error();
    }
    const bool is_overtaken = error.code == Errc::conflict || error.code == Errc::not_found;
    const bool is_passing =
        is_overtaken || error.code == Errc::unavailable || error.code == Errc::unknown;
    // What is damaged or missing stays as it is: whoever mends it finds the chain as it was.
    if (!is_passing) co_return std::unexpected<core::Error>(error);
    if (is_overtaken) co_await seal_ahead(ended, *walk);
    if (error.code == Errc::conflict) continue;
    if (backoff.has_given_up(timers_.now())) co_return std::unexpected<core::Error>(error);
    co_await timers_.sleep_until(timers_.now() + backoff.next(random_));
  }
}

/// A walk that goes on where the last one ended, for one user at a time.
std::shared_ptr<ChainWalk> ChainStore::take_walk(core::Life life) {
  auto kept = walks_.extract(life);
  if (kept) return std::move(kept.mapped());
  return std::make_shared<ChainWalk>(store_, owner_of(life), kMostKept);
}

ports::Task<core::Result<Chain>> ChainStore::follow(core::Life life) {
  const std::shared_ptr<ChainWalk> walk = take_walk(life);
  auto chain = co_await walk->follow();
  // A running writer may trim between the listing and the reads, which does not make its WAL
  // missing. Each further walk reads only the new objects.
  constexpr int kMaxWalks = 8;
  for (int walks = 1; walks < kMaxWalks; ++walks) {
    if (chain || chain.error().code != Errc::not_found || !walk->has_listed_objects()) break;
    chain = co_await walk->follow();
  }
  if (chain && !chain->is_sealed) walks_[life] = walk;
  co_return chain;
}

ports::Task<core::Result<ChainStore::ChainPtr>> ChainStore::sealed_chain(core::Life ended) {
  if (const auto found = sealed_.find(ended); found != sealed_.end()) co_return found->second;
  CO_TRY(auto chain, co_await follow(ended));
  if (!chain.is_sealed && !options_.is_only_looking) {
    co_return fail(Errc::invalid,
                   fmt::format("WAL {} must be taken over (sealed) before it can be read",
                               chain_folder(owner_of(ended))));
  }
  const ChainPtr kept = std::make_shared<const Chain>(std::move(chain));
  sealed_[ended] = kept;
  co_return kept;
}

ports::Task<core::Result<core::Bytes>> ChainStore::read_object(core::Life ended, const Chain& chain,
                                                               Chain::Link link) {
  const std::uint64_t size = link.length + 2 * kChainHeader;
  const auto kept = chain.objects.find(link.number);
  if (kept != chain.objects.end()) co_return kept->second.slice(0, size);
  co_return co_await store_.get_range(chain_name(owner_of(ended), link.number), 0, size);
}

ports::Task<core::Result<std::vector<ports::WalRecord>>> ChainStore::replay(core::Life ended,
                                                                            std::uint64_t from,
                                                                            std::size_t max_bytes) {
  CO_TRY(const ChainPtr chain, co_await sealed_chain(ended));
  co_return co_await read_records(ended, chain, from, max_bytes);
}

ports::Task<core::Result<std::uint64_t>> ChainStore::trimmed_records(core::Life life) {
  if (const auto found = sealed_.find(life); found != sealed_.end())
    co_return found->second->trimmed;
  CO_TRY(const Chain chain, co_await follow(life));
  co_return chain.trimmed;
}

ports::Task<core::Result<std::vector<ports::WalRecord>>> ChainStore::read_records(
    core::Life ended, ChainPtr chain, std::uint64_t from, std::size_t max_bytes) {
  const auto begin = std::lower_bound(
      chain->links.begin(), chain->links.end(), from,
      [](const Chain::Link& link, std::uint64_t sequence) { return link.sequence < sequence; });
  std::vector<Chain::Link> wanted;
  std::uint64_t bytes = 0;
  for (auto link = begin; link != chain->links.end(); ++link) {
    bytes += link->length;
    if (!wanted.empty() && bytes > max_bytes) break;
    wanted.push_back(*link);
  }
  using Read = core::Result<core::Bytes>;
  const auto one = [this, ended, wanted, chain](std::size_t i) {
    return read_object(ended, *chain, wanted[i]);
  };
  const std::vector<Read> read =
      co_await ports::side_by_side<Read>(wanted.size(), kReadsSideBySide, one);
  std::vector<ports::WalRecord> records;
  for (std::size_t i = 0; i < wanted.size(); ++i) {
    if (!read[i] && read[i].error().code == Errc::not_found) {
      co_return fail(Errc::corrupt,
                     fmt::format("WAL object {} is missing; restore it from a backup",
                                 chain_name(owner_of(ended), wanted[i].number)));
    }
    if (!read[i]) co_return std::unexpected<core::Error>(read[i].error());
    records.push_back(record_of(owner_of(ended), wanted[i], *read[i]));
  }
  co_return records;
}

ports::Task<core::Result<void>> ChainStore::remove(core::Life ended) {
  const auto sealed = co_await sealed_chain(ended);
  if (!sealed && sealed.error().code == Errc::not_found) co_return core::Result<void>();
  CO_TRY(const ChainPtr chain, sealed);
  const std::string folder = chain_folder(owner_of(ended));
  CO_TRY_VOID(co_await mark_removed(ended));
  CO_TRY(const auto objects, co_await store_.list(folder));
  std::vector<std::string> names;
  for (const ports::ObjectInfo& object : objects) {
    const auto number = chain_number(std::string_view(object.name).substr(folder.size()));
    if (!number || number == chain->seal) continue;
    if (!chain->seal) {  // Half removed before. What cannot be told from a seal may be one.
      CO_TRY(const core::Bytes front, co_await store_.get_range(object.name, 0, kChainHeader));
      const auto header = decode_chain_header(front.view());
      if (!header || header->kind == ChainKind::seal) continue;
    }
    names.push_back(object.name);
  }
  CO_TRY_VOID(co_await store_.remove_all(std::move(names)));
  sealed_.erase(ended);
  co_return core::Result<void>();
}

}  // namespace adapters
