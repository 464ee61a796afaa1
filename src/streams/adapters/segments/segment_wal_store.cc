#include "streams/adapters/segments/segment_wal_store.h"

#include <fmt/format.h>

#include <algorithm>
#include <limits>
#include <utility>

#include "base/core/check.h"
#include "streams/adapters/chain/chain_object.h"
#include "streams/adapters/segments/segment_wal.h"
#include "streams/ports/wal_length.h"

namespace adapters {

using core::Errc;

namespace {

/// A running writer can trim a segment just before it is read.
constexpr int kMaxSegmentWalks = 8;
/// The last segment with records, and the empty one that seals the WAL.
constexpr std::size_t kSegmentsAfterRemoval = 2;

ports::Task<core::Result<void>> write_probe(ports::SegmentStore& store, std::string name,
                                            std::uint64_t position) {
  ports::SegmentWrite write{std::move(name), position + 1, position, {}};
  write.parts.emplace_back(std::string("x"));
  return store.write(std::move(write));
}

ports::Task<core::Result<void>> probe_seal(ports::SegmentStore& store, std::string name) {
  CO_TRY_VOID(co_await write_probe(store, name, 0));
  CO_TRY_VOID(co_await write_probe(store, name, 1));
  CO_TRY_VOID(co_await store.seal(name, false));
  const core::Result<void> late = co_await write_probe(store, name, 2);
  if (!late) co_return late.error().code == Errc::conflict ? core::Result<void>() : late;
  co_return core::fail(Errc::invalid, fmt::format("the store changed the sealed object {}", name),
                       "use another store for the write-ahead log");
}

}  // namespace

SegmentWalStore::SegmentWalStore(ports::SegmentStore& store, ports::Timers& timers,
                                 core::Random random, std::string url, SegmentWalOptions options)
    : WalFolders(store, timers, random, {core::StoreKind::segment_wal, std::move(url), {}},
                 options.backoff),
      segments_(store),
      options_(options) {
  CHECK(options.segment_bytes <= options.max_segment_bytes);
  CHECK(options.max_segment_bytes >= kSegmentRecordHeader);
}

ports::Task<core::Result<void>> SegmentWalStore::probe() {
  CO_TRY_VOID(co_await WalFolders::probe());
  const std::string name = fmt::format("wal/probe/{:016x}", random_.next());
  const core::Result<void> probed = co_await probe_seal(segments_, name);
  (void)co_await store_.remove(name);
  co_return probed;
}

SegmentReader SegmentWalStore::reader_of(core::Life life) {
  return {store_, owner_of(life), options_.max_segment_bytes};
}

ports::Task<core::Result<std::unique_ptr<ports::Wal>>> SegmentWalStore::create(
    ports::WalOrigin origin) {
  const SegmentStart front;
  CO_TRY_VOID(co_await create_folder(origin, encode_segment_front(front)));
  std::unique_ptr<ports::Wal> wal = std::make_unique<SegmentWal>(
      segments_, timers_, core::Random(random_.next()), owner_of(origin.life), options_);
  co_return wal;
}

ports::Task<core::Result<std::optional<ports::WalOrigin>>> SegmentWalStore::origin(
    core::Life life) {
  SegmentReader reader = reader_of(life);
  CO_TRY(const bool is_removed, co_await reader.is_removed());
  if (is_removed) co_return std::optional<ports::WalOrigin>();
  const auto index = co_await reader.read_origin();
  if (index) co_return std::optional(index->origin);
  if (index.error().code == Errc::not_found) co_return std::optional<ports::WalOrigin>();
  co_return std::unexpected(index.error());
}

ports::Task<core::Result<SegmentIndex>> SegmentWalStore::walk(core::Life life) {
  SegmentReader reader = reader_of(life);
  for (int walks = 1;; ++walks) {
    auto index = co_await reader.walk();
    if (index || index.error().code != Errc::not_found || walks == kMaxSegmentWalks)
      co_return index;
    CO_TRY_VOID(co_await reader.read_origin());
  }
}

/// Seals segments until it has created an empty one, which the writer can then never create.
ports::Task<core::Result<void>> SegmentWalStore::seal_from(core::Life ended, std::uint64_t number) {
  SegmentReader reader = reader_of(ended);
  CO_TRY_VOID(co_await segments_.seal(chain_origin_name(owner_of(ended)), false));
  // The writer can no longer trim, so a missing segment from the front on was never created.
  CO_TRY(const SegmentIndex origin, co_await reader.read_origin());
  for (number = std::max(number, origin.front.number);; ++number) {
    CO_TRY_VOID(co_await segments_.seal(chain_name(owner_of(ended), number), false));
    CO_TRY(const auto size, co_await reader.size_of(number));
    if (size.value_or(0) == 0) co_return core::Result<void>();
  }
}

ports::Task<core::Result<void>> SegmentWalStore::seal_complete(core::Life ended,
                                                               std::uint64_t length) {
  CO_TRY(SegmentIndex index, co_await walk(ended));
  if (!index.is_removed && index.end.sequence < length) {
    const std::string place =
        fmt::format("{} before object {}", url(), chain_name(owner_of(ended), index.end.number));
    co_return std::unexpected(ports::truncated_wal(ended, place, index.end.sequence, length));
  }
  if (!index.is_sealed) {
    const SegmentStart last = index.starts.empty() ? index.front : index.starts.back();
    CO_TRY_VOID(co_await seal_from(ended, last.number));
    SegmentReader reader = reader_of(ended);
    CO_TRY(index, co_await reader.walk(nullptr, index.starts));
  }
  if (!index.is_sealed) {
    co_return core::fail(Errc::unavailable, fmt::format("the seal of WAL {} has disappeared",
                                                        chain_folder(owner_of(ended))));
  }
  indexes_[ended] = std::make_shared<const SegmentIndex>(std::move(index));
  co_return core::Result<void>();
}

ports::Task<core::Result<void>> SegmentWalStore::take_over_complete(core::Life ended,
                                                                    std::uint64_t length) {
  core::Backoff backoff(options_.backoff, timers_.now());
  for (;;) {
    const core::Result<void> sealed = co_await seal_complete(ended, length);
    const bool may_pass = !sealed && (sealed.error().code == Errc::unavailable ||
                                      sealed.error().code == Errc::unknown);
    if (!may_pass || backoff.has_given_up(timers_.now())) co_return sealed;
    co_await timers_.sleep_until(timers_.now() + backoff.next(random_));
  }
}

ports::Task<core::Result<SegmentWalStore::IndexPtr>> SegmentWalStore::sealed_index(
    core::Life ended) {
  if (const auto found = indexes_.find(ended); found != indexes_.end()) co_return found->second;
  CO_TRY(SegmentIndex index, co_await walk(ended));
  if (!index.is_sealed && !options_.is_only_looking) {
    co_return core::fail(Errc::invalid,
                         fmt::format("WAL {} must be taken over (sealed) before it can be read",
                                     chain_folder(owner_of(ended))));
  }
  co_return indexes_[ended] = std::make_shared<const SegmentIndex>(std::move(index));
}

ports::Task<core::Result<std::vector<ports::WalRecord>>> SegmentWalStore::replay(
    core::Life ended, std::uint64_t from, std::size_t max_bytes) {
  SegmentReader reader = reader_of(ended);
  for (int walks = 1;; ++walks) {
    CO_TRY(const IndexPtr index, co_await sealed_index(ended));
    if (index->starts.empty() || from >= index->end.sequence) {
      co_return std::vector<ports::WalRecord>();
    }
    auto start = std::ranges::upper_bound(index->starts, from, {}, &SegmentStart::sequence);
    if (start != index->starts.begin()) --start;
    auto records = co_await reader.read(*start);
    if (!records && records.error().code == Errc::not_found && walks < kMaxSegmentWalks) {
      indexes_.erase(ended);
      continue;
    }
    CO_TRY_VOID(records);
    std::vector<ports::WalRecord> wanted;
    std::uint64_t bytes = 0;
    for (ports::WalRecord& record : *records) {
      if (record.sequence < from) continue;
      bytes += record.payload.size();
      if (!wanted.empty() && bytes > max_bytes) break;
      wanted.push_back(std::move(record));
    }
    if (!wanted.empty()) co_return wanted;
    co_return core::fail(Errc::corrupt,
                         fmt::format("WAL object {} has lost record {}; restore it from a backup",
                                     chain_name(owner_of(ended), start->number), from));
  }
}

ports::Task<core::Result<std::uint64_t>> SegmentWalStore::trimmed_records(core::Life life) {
  constexpr std::uint64_t kAll = std::numeric_limits<std::uint64_t>::max();
  SegmentReader reader = reader_of(life);
  CO_TRY(const bool is_removed, co_await reader.is_removed());
  if (is_removed) co_return kAll;
  CO_TRY(const SegmentIndex index, co_await reader.read_origin());
  co_return index.front.sequence;
}

ports::Task<core::Result<ports::WalOrigin>> SegmentWalStore::scan(
    core::Life life, std::function<void(const ports::WalRecord&)> visit) {
  SegmentReader reader = reader_of(life);
  CO_TRY(const SegmentIndex index, co_await reader.walk(std::move(visit)));
  if (!index.is_removed) co_return index.origin;
  co_return core::fail(Errc::not_found,
                       fmt::format("WAL {} was removed", chain_folder(owner_of(life))));
}

/// A position beyond the largest segment is in the segments that follow.
ports::Task<core::Result<core::Bytes>> SegmentWalStore::read_range(core::Life life,
                                                                   ports::WalLocation range) {
  const std::uint64_t most = options_.max_segment_bytes;
  std::string joined;
  while (joined.size() < range.length) {
    const std::uint64_t at = range.position + joined.size();
    const std::uint64_t length = std::min(range.length - joined.size(), most - at % most);
    const std::string name = chain_name(owner_of(life), range.file + at / most);
    CO_TRY(core::Bytes piece, co_await store_.get_range(name, at % most, length));
    if (piece.size() == range.length) co_return piece;
    joined += piece.view();
    if (piece.size() == length) continue;
    SegmentReader reader = reader_of(life);
    CO_TRY(const bool is_removed, co_await reader.is_removed());
    if (!is_removed) break;
    co_return core::fail(Errc::not_found, fmt::format("WAL object {} was removed", name));
  }
  co_return core::Bytes(std::move(joined));
}

bool SegmentWalStore::has_leftovers(const std::vector<ports::ObjectInfo>& folder) const {
  return std::ranges::any_of(folder, [](const ports::ObjectInfo& object) {
    return object.size > 0 && !object.name.ends_with("/origin");
  });
}

ports::Task<core::Result<void>> SegmentWalStore::remove(core::Life ended) {
  const auto sealed = co_await sealed_index(ended);
  if (!sealed && sealed.error().code == Errc::not_found) co_return core::Result<void>();
  CO_TRY_VOID(sealed);
  CO_TRY_VOID(co_await mark_removed(ended));
  indexes_.erase(ended);
  const std::string folder = chain_folder(owner_of(ended));
  CO_TRY(auto objects, co_await store_.list(folder));
  std::erase_if(objects, [&folder](const ports::ObjectInfo& object) {
    return !chain_number(std::string_view(object.name).substr(folder.size()));
  });
  std::vector<std::string> names;
  for (const ports::ObjectInfo& object : objects) {
    if (names.size() + kSegmentsAfterRemoval < objects.size()) {
      names.push_back(object.name);
    } else if (object.size > 0) {
      CO_TRY_VOID(co_await segments_.seal(object.name, true));
    }
  }
  co_return co_await store_.remove_all(std::move(names));
}

}  // namespace adapters
