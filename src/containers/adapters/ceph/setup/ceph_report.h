#pragma once

#include <functional>
#include <string_view>

#include "containers/ports/ceph_host.h"

namespace adapters {

/// Returns the JSON of `rados list-inconsistent-obj` for a placement group. Empty: Ceph has none.
using ReadScrubDetails = std::function<core::Result<std::string>(const std::string& group)>;

/// Parses the JSON of `ceph report`, and that of `ceph pg dump`, which is empty if no manager
/// responded. corrupt: a field is missing, so a decision must not rely on the output.
core::Result<container::CephReport> parse_ceph_report(std::string_view report,
                                                      std::string_view statistics,
                                                      const ReadScrubDetails& details = {});

}  // namespace adapters
