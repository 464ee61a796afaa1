#pragma once

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "streams/adapters/chain/wal_folders.h"
#include "streams/adapters/segments/segment_reader.h"
#include "streams/ports/segment_store.h"

namespace adapters {

/// WALs whose records are appended to segment objects. docs/internals/formats/segment-wal.md has
/// the format and the safety argument. The store, the timers and this must outlive the WALs.
class SegmentWalStore final : public WalFolders {
 public:
  SegmentWalStore(ports::SegmentStore& store, ports::Timers& timers, core::Random random,
                  std::string url = "", SegmentWalOptions options = {});

  /// Also checks that an object can grow, and that a seal stops it.
  ports::Task<core::Result<void>> probe() override;

  ports::Task<core::Result<std::unique_ptr<ports::Wal>>> create(ports::WalOrigin origin) override;
  ports::Task<core::Result<std::optional<ports::WalOrigin>>> origin(core::Life life) override;
  ports::Task<core::Result<void>> take_over(core::Life ended) override {
    return take_over_complete(ended, 0);
  }
  ports::Task<core::Result<void>> take_over_complete(core::Life ended,
                                                     std::uint64_t length) override;
  ports::Task<core::Result<std::vector<ports::WalRecord>>> replay(core::Life ended,
                                                                  std::uint64_t from,
                                                                  std::size_t max_bytes) override;
  ports::Task<core::Result<std::uint64_t>> trimmed_records(core::Life life) override;
  ports::Task<core::Result<ports::WalOrigin>> scan(
      core::Life life, std::function<void(const ports::WalRecord&)> visit) override;

  /// The last two segments stay, empty and sealed, so that no late write can create them.
  ports::Task<core::Result<void>> remove(core::Life ended) override;

 private:
  using IndexPtr = std::shared_ptr<const SegmentIndex>;

  bool has_leftovers(const std::vector<ports::ObjectInfo>& folder) const override;
  ports::Task<core::Result<core::Bytes>> read_range(core::Life life,
                                                    ports::WalLocation range) override;

  SegmentReader reader_of(core::Life life);
  ports::Task<core::Result<SegmentIndex>> walk(core::Life life);
  ports::Task<core::Result<void>> seal_complete(core::Life ended, std::uint64_t length);
  ports::Task<core::Result<void>> seal_from(core::Life ended, std::uint64_t number);
  ports::Task<core::Result<IndexPtr>> sealed_index(core::Life ended);

  ports::SegmentStore& segments_;
  const SegmentWalOptions options_;
  std::map<core::Life, IndexPtr> indexes_;  // Of sealed WALs, or of any with `is_only_looking`.
};

}  // namespace adapters
