#pragma once

#include <string>
#include <vector>

#include "base/drivers/metrics_text.h"

namespace app {

/// What every program tells of itself by the names that dashboards expect, and which build this is.
/// What the system does not say is left out.
std::vector<drivers::Sample> process_samples();

/// What /proc/PID/stat says after the name, which may hold anything: its third field and on, of
/// which the first one, a letter, is 0 here. Empty: it is no such text.
std::vector<double> stat_fields(const std::string& text);

}  // namespace app
