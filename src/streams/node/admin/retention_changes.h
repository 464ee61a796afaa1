#pragma once

#include <optional>
#include <string>

#include "streams/engine/local_node.h"
#include "streams/protocol/admin/retention.h"

namespace drivers {

// An operator's changes of retention. Each one fails with `conflict` below kStreamRetention.

/// See stream::SetRetentionDefault.
ports::Task<core::Result<void>> set_retention_default(const LocalNode& local,
                                                      std::optional<std::string> prefix,
                                                      stream::Retention retention);

/// not_found: there is no such stream.
ports::Task<core::Result<admin::RetentionChange>> set_stream_retention(const LocalNode& local,
                                                                       std::string name,
                                                                       stream::Retention retention,
                                                                       bool is_preview);

/// Handles a page of the streams. conflict: the defaults have changed since the preview.
ports::Task<core::Result<admin::RetentionChange>> apply_retention_defaults(
    const LocalNode& local, admin::ApplyRetentionRequest wanted);

}  // namespace drivers
