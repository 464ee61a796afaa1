#pragma once

#include <string>
#include <string_view>

#include "containers/ports/volume_copies.h"

namespace adapters {

// Passes over a directory or a single file. They block, and follow no symbolic link.

/// Leaves out sockets, which no archive holds.
core::Result<container::TreeDigest> digest_tree(const std::string& root);

core::Result<void> sync_each_file(const std::string& root);

/// Whether an extended attribute describes the host instead of the data, and is not copied. ACLs,
/// which are in `system.`, are copied separately.
inline bool is_host_attribute(std::string_view name) {
  return name.starts_with("system.") || name == "security.selinux";
}

}  // namespace adapters
