#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "streams/model/recover/length_marker.h"
#include "streams/model/recover/wal_summary.h"
#include "streams/node/recover/recovery_ports.h"
#include "streams/ports/shared_wal.h"

namespace drivers {

/// Finds and reads a cluster's WALs for a recovery, in its own WAL store and in every location that
/// the rebuilt log names.
class WalSource {
 public:
  /// If `generation` is not 0, each shared store gets that generation's marker before it is listed,
  /// and each WAL is sealed before it is read. The ports and the options must outlive this.
  WalSource(const RecoveryPorts& with, const RecoveryOptions& options,
            core::ClusterIdentity cluster, std::uint64_t generation)
      : ports_(with), options_(options), cluster_(cluster), generation_(generation) {}

  /// Reads the WALs in RecoveryPorts::wals.
  ports::Task<core::Result<void>> read_own();

  /// Reads the WALs that `nodes` refers to and that have no summary yet. Returns whether there were
  /// any. Afterwards every needed WAL has a summary.
  ports::Task<core::Result<bool>> read_named(cluster::Nodes nodes);

  const std::vector<stream::WalSummary>& summaries() const { return summaries_; }
  const std::vector<std::string>& warnings() const { return warnings_; }
  /// The highest generation marker in the shared stores.
  std::uint64_t newest_marker() const { return newest_marker_; }

  /// The store of a WAL that was found.
  ports::WalStore& store_of(const core::WalPlace& place) const {
    return *locations_.at(place.store).wals;
  }

 private:
  struct Location {
    core::WalPlace place{};
    ports::WalStore* wals = nullptr;  // Null if the location cannot be used.
    std::shared_ptr<ports::WalStore> opened{};
    std::string failure{};
  };

  ports::Task<core::Result<void>> open_other(core::WalPlace place);
  ports::Task<core::Result<void>> check_length(cluster::LifeRow row, stream::WalSummary& summary);
  ports::Task<core::Result<void>> mark(ports::WalStore& wals);
  ports::Task<core::Result<std::vector<ports::ListedWal>>> list(ports::WalStore& wals);
  ports::Task<core::Result<void>> read_location(core::StoreId id);
  ports::Task<core::Result<stream::WalSummary>> read_wal(core::StoreId id, core::Life life);
  ports::Task<core::Result<void>> summarize(ports::WalStore& wals, stream::WalSummary& summary);
  bool has_summary(core::StoreId id, core::Life life) const { return known_.contains({id, life}); }
  void add(stream::WalSummary summary);

  const RecoveryPorts& ports_;
  const RecoveryOptions& options_;
  const core::ClusterIdentity cluster_;
  const std::uint64_t generation_;
  std::map<core::StoreId, Location> locations_;
  std::set<core::NodeId> nodes_;  // A store that is not shared is listed node by node.
  std::vector<stream::WalSummary> summaries_;
  std::set<std::pair<core::StoreId, core::Life>> known_;
  stream::LengthMarkers lengths_;
  std::vector<std::string> warnings_;
  std::uint64_t newest_marker_ = 0;
};

}  // namespace drivers
