#pragma once

#include <string>
#include <vector>

#include "streams/model/repository/manifest.h"
#include "streams/model/state/view.h"

namespace stream {

/// The data objects that `view` needs, without their checksums.
std::vector<ManifestObject> objects_to_back_up(const View& view);

struct RestoredIdentity {
  core::ClusterIdentity cluster;
  std::string label;
  /// The streams are dealt out to these nodes in turn. Each node adopts its streams when it starts,
  /// unless a lease holder has placed them elsewhere by then. Not empty.
  std::vector<core::NodeId> owners;
  core::Index index{};  // The position of the state in the new command log.
  core::WallMs now_ms = 0;
};

/// The first state of a new cluster that has the streams of `backup`. It keeps no address of the
/// source. The caller must archive it as a snapshot.
View restored_view(View backup, const RestoredIdentity& identity);

}  // namespace stream
