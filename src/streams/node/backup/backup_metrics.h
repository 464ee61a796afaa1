#pragma once

#include <vector>

#include "base/drivers/metrics_text.h"
#include "streams/engine/log/log_archive.h"
#include "streams/model/state/view.h"

namespace drivers {

/// Appends the metrics of backups and of the log archive. An age is absent if there is no such
/// backup, and the archive's metrics are absent below kLogArchive.
void add_backup_samples(std::vector<Sample>& samples, const stream::View& view,
                        const LogArchive& archive, core::WallMs now_ms);

}  // namespace drivers
