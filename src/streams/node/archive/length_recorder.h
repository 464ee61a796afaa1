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
  explicit LengthRecorder(ports::ObjectStore& store) : store_(store) {}

  /// Sends no request while no WAL grows or is recovered. Errors are the store's, and the next call
  /// retries.
  ports::Task<core::Result<void>> update(cluster::Nodes nodes);

  /// Call this while another node may write markers.
  void forget() { stored_.reset(); }

 private:
  ports::ObjectStore& store_;
  std::optional<stream::LengthMarkers> stored_;  // Unset if the store must be listed.
};

}  // namespace drivers
