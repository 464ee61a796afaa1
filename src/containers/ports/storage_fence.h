#pragma once

#include <string>

#include "base/core/ids.h"
#include "base/core/result.h"
#include "base/ports/task.h"

namespace ports {

/// A machine that nobody hears of.
struct SilentNode {
  core::NodeId id{};
  std::string name;
  std::string address;      // Where its peers reached it.
  std::string hostname;     // As it said itself.
  std::string client = {};  // DriveStatus::client of its mount; empty: the mount is not managed.
};

/// Keeps a machine off a replicated drive, at the storage itself. What was killed there is not
/// silent yet: the kernel may hold writes back until a link heals (rule Q30).
class StorageFence {
 public:
  virtual ~StorageFence() = default;

  /// Whether that can be done for the drive.
  virtual bool covers(const std::string& drive) const = 0;

  /// Returns once nothing of the node reaches the drive any more. May be asked again. Any error: it
  /// may still, and why.
  virtual Task<core::Result<void>> shut_out(std::string drive, SilentNode node) = 0;
};

}  // namespace ports
