#pragma once

#include <chrono>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "base/core/time.h"
#include "containers/model/state/state.h"

namespace container {

inline constexpr core::Time kUploadSweepInterval = std::chrono::seconds(5);
/// Two minutes: well above the time from a deploy's first transfer to its commit.
inline constexpr int kUnusedUploadSweeps = 24;

/// Decides when a node removes an upload that its view does not refer to. Such an upload may belong
/// to a deploy in flight. Ages count sweeps with a quorum, and not time, because a deploy can still
/// commit after a long outage or while this process is paused.
class UploadAges {
 public:
  /// A deploy is about to refer to the upload.
  void renew(const std::string& digest) { sweeps_.erase(digest); }

  /// Returns the digests among `stored` to remove now. Call it once per kUploadSweepInterval.
  std::vector<std::string> sweep(const std::vector<std::string>& stored,
                                 const std::vector<UploadRef>& in_use, bool has_quorum);

  /// Whether the last sweep returned the digest, and no deploy has renewed it since.
  bool is_expired(const std::string& digest) const {
    return sweeps_.contains(digest) && sweeps_.at(digest) > kUnusedUploadSweeps;
  }

 private:
  std::map<std::string, int> sweeps_;
};

// Removing an upload also removes its unpacked copy, which containers mount.

/// Whether the node may have a container of a version that the view no longer has.
bool may_run_forgotten_version(const State& state, core::NodeId node);

/// The digests of the mounts that stacks and their histories have inline. Hashes their contents.
std::set<std::string> inline_mount_digests(const State& state);

}  // namespace container
