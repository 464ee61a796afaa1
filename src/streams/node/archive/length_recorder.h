#pragma once

#include <optional>

#include "streams/model/recover/length_marker.h"
#include "streams/ports/object_store.h"

namespace drivers {

/// Errors are the store's.
ports::Task<core::Result<stream::LengthMarkers>> list_length_markers(ports::ObjectStore& store,
                                                                     core::ClusterIdentity cluster);

/// Copies the WAL lengths that heartbeats report to the object store, so that a recovery without
/// the database notices a truncated WAL. Only the lease holder runs it.
class LengthRecorder {
 public:
  LengthRecorder(ports::ObjectStore& store, core::Time cleanup_interval)
      : store_(store), cleanup_interval_(cleanup_interval) {}

  /// Sends no request while no WAL grows or is recovered. Errors are the store's, and the next call
  /// retries.
  ports::Task<core::Result<void>> update(cluster::Nodes nodes, core::Time now);

  /// Call this while another node may write markers.
  void forget() { stored_.reset(); }

 private:
  ports::ObjectStore& store_;
  const core::Time cleanup_interval_;
  core::Time next_cleanup_{0};
  std::optional<stream::LengthMarkers> stored_;  // Unset if the store must be listed.
};

}  // namespace drivers
