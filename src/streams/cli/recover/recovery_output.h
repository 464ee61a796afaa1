#pragma once

#include <string>
#include <vector>

#include "streams/model/founding/founding_rule.h"
#include "streams/model/recover/recovery_report.h"

namespace app {

using FoundClusters = std::vector<stream::StoredCluster>;

/// The findings of a recovery as lines for a terminal, including what may be lost.
std::string recovery_text(const stream::RecoveryReport& report, const FoundClusters& clusters);

/// The same as one line of JSON. `is_recovered`: the database has been replaced.
std::string recovery_json(const stream::RecoveryReport& report, const FoundClusters& clusters,
                          bool is_recovered);

/// The output of a survey that failed after it had found `clusters`.
std::string failed_survey_output(const FoundClusters& clusters, bool is_json);

}  // namespace app
