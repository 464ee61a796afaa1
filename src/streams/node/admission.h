#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "base/cluster/command.h"
#include "base/cluster/nodes.h"
#include "base/core/identity.h"
#include "base/core/result.h"
#include "base/ports/command_log.h"
#include "streams/engine/log/proposer.h"
#include "streams/model/founding/founding_options.h"
#include "streams/model/object/data_object.h"
#include "streams/ports/object_store.h"
#include "streams/ports/wal.h"

namespace drivers {

/// A write-ahead log as it was found in its place.
struct FoundWal {
  core::Life life;
  ports::WalOrigin origin;
  bool has_records = false;
  /// The running checksum that the command log has at the entry after which it was begun; none if
  /// that entry is beyond its end, or behind a snapshot and gone.
  std::optional<std::uint64_t> log_checksum{};
};

/// Whether what the command log remembers of a node's write-ahead logs, and what is there, can both
/// be true. Rules P02, P09.
///
/// not_found: a log that may hold acknowledged records is not where this start looks for it.
/// corrupt: the command log has gone back in time, or the logs are another cluster's. The line says
/// what was looked for, where, and what an operator can do. `generation` is that of the command
/// log.
core::Result<void> check_wals(const cluster::Nodes& nodes, core::NodeId node, core::Index applied,
                              const core::WalPlace& place, const std::vector<FoundWal>& found,
                              std::uint64_t generation = 0);

struct AdmissionOptions {
  core::NodeId node{};
  std::string label;  // `--cluster-id`.
  // Drawn at random; used for what does not exist yet.
  core::ClusterIdentity fresh_identity;
  core::StoreId fresh_objects;
  core::StoreId fresh_wal;
  std::uint32_t newest_format = cluster::kNewestFormat;  // That this build reads.
  /// Compares the command log with what all nodes have stored (RollbackGuard::check_start). Empty
  /// for a single node, whose recovery does that.
  std::function<ports::Task<core::Result<void>>(core::WalPlace own, bool has_store,
                                                std::vector<stream::DataObject> orphans)>
      check_rollback{};
  std::function<void(const std::string&)> log_line = [](const std::string&) {};
  stream::FoundingOptions founding{};
};

/// What a start does before its node says anything in the log: founds the cluster if the log is
/// empty and was not lost, claims the stores, and compares them with the log. Changes nothing in a
/// store that is not ours.
///
/// Whatever is not unavailable needs an operator; the line says what to do.
class Admission {
 public:
  /// `log` is what the proposer follows.
  Admission(Proposer& proposer, ports::CommandLog& log, ports::ObjectStore& store,
            ports::WalStore& wals, AdmissionOptions options)
      : proposer_(proposer), log_(log), store_(store), wals_(wals), options_(std::move(options)) {}

  struct Admitted {
    core::WalPlace wal_place;
    /// False: the object store is away. It must be checked before anything is written there.
    bool is_store_checked = false;
    /// False: a store may lack the database marker, so the node must retry writing it.
    bool is_database_recorded = true;
  };
  ports::Task<core::Result<Admitted>> run();

 private:
  ports::Task<core::Result<void>> found();
  ports::Task<core::Result<void>> write_database_marker();
  ports::Task<bool> try_database_marker(bool has_store);
  ports::Task<void> warn_of_other_clusters();
  ports::Task<core::Result<core::WalPlace>> claim_wals();
  ports::Task<core::Result<std::vector<FoundWal>>> find_wals();
  ports::Task<core::Result<std::optional<std::uint64_t>>> checksum_at(core::Index index);
  const cluster::Nodes& nodes() const { return proposer_.view()->nodes; }

  Proposer& proposer_;
  ports::CommandLog& log_;
  ports::ObjectStore& store_;
  ports::WalStore& wals_;
  const AdmissionOptions options_;
};

}  // namespace drivers
