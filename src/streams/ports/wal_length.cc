#include "streams/ports/wal_length.h"

#include <fmt/format.h>

#include <algorithm>

#include "streams/ports/shared_wal.h"

namespace ports {

core::Error truncated_wal(core::Life life, const std::string& place, std::uint64_t found,
                          std::uint64_t recorded) {
  return {
      core::Errc::corrupt,
      fmt::format("the write-ahead log of node {0} epoch {1} lacks its newest records: a heartbeat "
                  "recorded {2} WAL records, but it ends after {3}, in {4}. Restore its newest "
                  "objects or segments. If they are lost, `clouduler admin recover --force` keeps "
                  "the readable records, and `clouduler admin abandon-wal {0} {1}` discards them",
                  raw(life.node), raw(life.epoch), recorded, found, place)};
}

Task<core::Result<void>> take_over_recorded(WalStore& wals, const cluster::LifeRow& row) {
  SharedWalStore* shared = as_shared(wals);
  if (shared == nullptr) return wals.take_over(row.life);
  return shared->take_over_complete(row.life, row.wal_length);
}

Task<core::Result<void>> check_wal_length(WalStore& wals, cluster::LifeRow row,
                                          std::uint64_t read_end) {
  if (read_end >= row.wal_length) co_return core::Result<void>();
  CO_TRY(const std::uint64_t trimmed, co_await wals.trimmed_records(row.life));
  if (trimmed >= row.wal_length) co_return core::Result<void>();
  co_return std::unexpected(
      truncated_wal(row.life, row.wal.url, std::max(read_end, trimmed), row.wal_length));
}

}  // namespace ports
