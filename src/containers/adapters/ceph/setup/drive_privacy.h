#pragma once

#include <string>

#include "base/core/result.h"

// The directory above the storage's mount keeps local users out, as Docker's data directory does.
// These functions never touch the mount itself.

namespace adapters {

/// Whether every user can pass through the directories above the mount point.
bool is_open_to_all_users(const std::string& mount_point);

/// Fails for another mount point than the default, whose parent may have other uses.
core::Result<void> protect_mount_point(const std::string& mount_point);

/// Protects the default mount point, unless that would lock users out of another drive.
core::Result<void> protect_new_mount_point(const std::string& mount_point);

}  // namespace adapters
