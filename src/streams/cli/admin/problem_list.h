#pragma once

#include <string>

#include "base/cluster/problem.h"

namespace app {

/// One line of JSON that fits into a health check's output. `problems` begins with the most severe.
std::string problem_list_line(const cluster::Problems& problems);

}  // namespace app
