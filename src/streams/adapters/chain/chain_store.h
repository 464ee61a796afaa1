#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/core/random.h"
#include "base/ports/timers.h"
#include "streams/adapters/chain/chain_wal.h"
#include "streams/adapters/chain/chain_walk.h"
#include "streams/adapters/chain/wal_folders.h"

namespace adapters {

/// Write-ahead logs as chains of objects below `wal/{cluster}/{node}/{epoch}/` of any object store,
/// so that one node can take over the log of another. docs/internals/formats/object-chain.md has
/// the format. The store, the timers and this must outlive the logs.
class ChainStore final : public WalFolders {
 public:
  /// `url` is where the store is, for people.
  ChainStore(ports::ObjectStore& store, ports::Timers& timers, core::Random random,
             std::string url = "", ChainOptions options = {});
  ~ChainStore() override;

  ports::Task<core::Result<std::unique_ptr<ports::Wal>>> create(ports::WalOrigin origin) override;
  ports::Task<core::Result<std::optional<ports::WalOrigin>>> origin(core::Life life) override;

  /// Puts a seal where the writer's next object would have to go. If the writer lives and is
  /// faster, one further on stops it: it must come by there, or fail before. corrupt: see
  /// ChainWalk.
  ports::Task<core::Result<void>> take_over(core::Life ended) override {
    return take_over_complete(ended, 0);
  }
  ports::Task<core::Result<void>> take_over_complete(core::Life ended,
                                                     std::uint64_t length) override;
  ports::Task<core::Result<std::vector<ports::WalRecord>>> replay(core::Life ended,
                                                                  std::uint64_t from,
                                                                  std::size_t max_bytes) override;
  ports::Task<core::Result<std::uint64_t>> trimmed_records(core::Life life) override;

  /// The seal stays for ever: it outlives a writer that sleeps.
  ports::Task<core::Result<void>> remove(core::Life ended) override;

  ports::Task<core::Result<ports::WalOrigin>> scan(
      core::Life life, std::function<void(const ports::WalRecord&)> visit) override;

 private:
  using ChainPtr = std::shared_ptr<const Chain>;

  bool has_leftovers(const std::vector<ports::ObjectInfo>& folder) const override;
  std::shared_ptr<ChainWalk> take_walk(core::Life life);
  ports::Task<core::Result<Chain>> follow(core::Life life);
  ports::Task<core::Result<ChainPtr>> sealed_chain(core::Life ended);
  ports::Task<core::Result<std::vector<ports::WalRecord>>> read_records(core::Life ended,
                                                                        ChainPtr chain,
                                                                        std::uint64_t from,
                                                                        std::size_t max_bytes);
  ports::Task<core::Result<core::Bytes>> read_object(core::Life ended, const Chain& chain,
                                                     Chain::Link link);
  ports::Task<core::Result<void>> put_seal(core::Life ended, std::uint64_t number,
                                           std::uint64_t first, std::uint64_t confirmed);
  ports::Task<void> seal_ahead(core::Life ended, const ChainWalk& walk);

  const ChainOptions options_;
  /// What was read of a chain that is not known to be sealed; taken out while it is followed.
  std::map<core::Life, std::shared_ptr<ChainWalk>> walks_;
  std::map<core::Life, ChainPtr> sealed_;
};

}  // namespace adapters
