#pragma once

#include <string>

#include "containers/ports/ceph_host.h"

namespace adapters {

/// Implements CephHost::create_bucket(), and completes an interrupted attempt. Blocks.
core::Result<container::BucketKeys> create_ceph_bucket(const std::string& name);

}  // namespace adapters
