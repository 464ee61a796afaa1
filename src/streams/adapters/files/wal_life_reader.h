#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

#include "streams/adapters/files/wal_segment_reader.h"

namespace adapters {

/// Reads the whole log of one ended life, segment by segment. Safe to call from several threads.
class WalLifeReader {
 public:
  using Report = std::function<void(const std::string&)>;

  /// corrupt: a segment is missing, at the front, in the middle or at the end, or is not what it
  /// should be; named. invalid: a build with another format wrote it. `is_only_looking`: space that
  /// was never used is not given back. `defers_damage`: `read` returns the records before a missing
  /// or truncated segment's first lost record, and only then fails.
  static core::Result<std::unique_ptr<WalLifeReader>> open(const std::string& directory,
                                                           const WalOwner& owner, Report report,
                                                           bool is_only_looking = false,
                                                           bool defers_damage = false);

  /// How the log began, as its first segment says.
  const ports::WalOrigin& origin() const { return origin_; }

  /// As WalStore::replay. Going on where the last call ended costs nothing extra.
  core::Result<std::vector<ports::WalRecord>> read(std::uint64_t from, std::size_t max_bytes);

 private:
  WalLifeReader(std::string directory, const WalOwner& owner, std::vector<std::uint64_t> numbers,
                const SegmentHeader& any, std::uint64_t first_sequence, Report report,
                bool is_only_looking)
      : directory_(std::move(directory)),
        owner_(owner),
        numbers_(std::move(numbers)),
        origin_(any.origin),
        salt_(any.salt),
        first_sequence_(first_sequence),
        report_(std::move(report)),
        is_only_looking_(is_only_looking) {}

  core::Result<WalSegmentReader> open_segment(std::size_t index) const;
  core::Result<void> find_damage();
  core::Result<void> rewind();
  core::Result<void> find_follower();
  core::Result<void> leave_segment(WalSegmentReader::Stop stop,
                                   std::vector<ports::WalRecord>& found);
  core::Result<void> leave_last(WalSegmentReader::Stop stop, std::vector<ports::WalRecord>& found);
  std::optional<std::uint64_t> next_first() const;

  const std::string directory_;
  const WalOwner owner_;
  std::vector<std::uint64_t> numbers_;
  std::optional<core::Error> damage_;  // Why the WAL cannot be read beyond `numbers_`.
  const ports::WalOrigin origin_;
  const std::uint64_t salt_;
  const std::uint64_t first_sequence_;  // Of the first record that anybody needs.
  const Report report_;
  const bool is_only_looking_;

  std::mutex mutex_;
  std::optional<WalSegmentReader> segment_;   // None: at the end of the log.
  std::size_t index_ = 0;                     // Of segment_ in numbers_.
  std::optional<WalSegmentReader> follower_;  // The next segment with records, if there is one.
  std::optional<std::uint64_t> follower_first_;
  std::size_t follower_index_ = 0;
  std::optional<std::uint64_t> next_;  // Where a next call would go on; none: from the start.
  bool has_reported_ = false;
};

/// The numbers of the segment files in `directory`, in order.
core::Result<std::vector<std::uint64_t>> list_segments(const std::string& directory);

}  // namespace adapters
