#pragma once

#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/core/random.h"
#include "base/ports/timers.h"
#include "streams/adapters/chain/chain_wal.h"
#include "streams/adapters/chain/chain_walk.h"
#include "streams/ports/object_store.h"
#include "streams/ports/shared_wal.h"

namespace adapters {

/// Write-ahead logs as chains of objects below `wal/{cluster}/{node}/{epoch}/` of any object store,
/// so that one node can take over the log of another. docs/internals/formats/object-chain.md has
/// the format. The store, the timers and this must outlive the logs.
class ChainStore final : public ports::SharedWalStore {
 public:
  /// `url` is where the store is, for people.
  ChainStore(ports::ObjectStore& store, ports::Timers& timers, core::Random random,
             std::string url = "", ChainOptions options = {});
  ~ChainStore() override;

  /// Tries out what chains rest on; see streams/adapters/store_probe.h.
  ports::Task<core::Result<void>> probe();

  ports::Task<core::Result<core::WalPlace>> claim(core::ClusterIdentity cluster,
                                                  core::StoreId fresh, bool may_be_new) override;
  ports::Task<core::Result<std::unique_ptr<ports::Wal>>> create(ports::WalOrigin origin) override;
  ports::Task<core::Result<std::vector<core::Life>>> lives(core::NodeId node) override;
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
  ports::Task<core::Result<std::vector<core::Bytes>>> read(
      core::Life life, std::vector<ports::WalLocation> locations) override;

  /// The seal stays for ever: it outlives a writer that sleeps.
  ports::Task<core::Result<void>> remove(core::Life ended) override;

  ports::ObjectStore& objects() override { return store_; }
  ports::Task<core::Result<std::vector<ports::ListedWal>>> list_all() override;
  ports::Task<core::Result<ports::WalOrigin>> scan(
      core::Life life, std::function<void(const ports::WalRecord&)> visit) override;

 private:
  using ChainPtr = std::shared_ptr<const Chain>;

  WalOwner owner_of(core::Life life) const { return WalOwner{cluster_, life}; }
  core::BackoffOptions patience() const;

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
  ports::Task<core::Result<void>> put_until_clear(std::string name, std::string content);

  ports::ObjectStore& store_;
  ports::Timers& timers_;
  core::Random random_;
  const std::string url_;
  core::ClusterIdentity cluster_;  // Unknown until claim(); nothing is called before.
  const ChainOptions options_;
  std::set<core::Life> created_;  // By this process.
  /// What was read of a chain that is not known to be sealed; taken out while it is followed.
  std::map<core::Life, std::shared_ptr<ChainWalk>> walks_;
  std::map<core::Life, ChainPtr> sealed_;
};

}  // namespace adapters
