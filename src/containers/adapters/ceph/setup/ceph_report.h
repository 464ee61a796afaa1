#pragma once

#include <string_view>

#include "containers/ports/ceph_host.h"

namespace adapters {

/// Parses the JSON of `ceph report`, and that of `ceph pg dump`, which is empty if no manager
/// responded. corrupt: a field is missing, so a decision must not rely on the output.
core::Result<container::CephReport> parse_ceph_report(std::string_view report,
                                                      std::string_view statistics);

}  // namespace adapters
