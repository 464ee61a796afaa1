#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "base/core/bytes.h"
#include "base/core/wal_place.h"
#include "streams/model/recover/rebuilt_log.h"
#include "streams/model/wal/batch.h"

namespace stream {

/// Consecutive records of one stream in a WAL, from `base` to before `end`.
struct WalRun {
  core::Epoch epoch{};
  core::Offset base = 0;
  core::Offset end = 0;
  bool is_intact = true;
  bool operator==(const WalRun&) const = default;
};

/// The content of one WAL without its record data.
struct WalSummary {
  core::Life life;
  core::WalPlace place{};
  bool is_removed = false;
  std::string missing{};  // Why the WAL was not found; empty if it was.
  std::string damage{};   // Why an unknown part of it is unreadable; empty if none is.
  core::Index origin{};   // The command log's position when the WAL was created.
  std::uint64_t origin_checksum = 0;
  std::uint64_t records = 0;
  std::map<core::StreamId, std::vector<WalRun>> streams{};
  std::vector<EntryRun> carried{};
  std::uint64_t read_end = 0;  // The sequence after its last record; 0 if it has none.

  /// Adds the next record. `record_damage` is that of ports::WalRecord.
  ///
  /// invalid: a newer release wrote it.
  core::Result<void> add_record(const core::Bytes& payload, const std::string& record_damage);
};

/// Whether a replay would accept the entry's bytes.
bool is_intact(const ParsedWalEntry& parsed);

/// "the write-ahead log of node 1 epoch 2 in URL"
std::string describe_wal(const WalSummary& wal);

}  // namespace stream
