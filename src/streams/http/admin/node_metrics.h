#pragma once

#include <cstdint>
#include <vector>

#include "base/drivers/metrics_text.h"
#include "streams/model/state/view.h"

namespace drivers {

class LossCount;
class Node;

namespace metric {

// Both add the program's prefix to the name.
Sample counter(const char* name, const char* help, std::uint64_t value);
Sample gauge(const char* name, const char* help, std::uint64_t value);

}  // namespace metric

/// The number of streams, without the internal ones that store tokens and consumer groups.
std::uint64_t streams_of_users(const stream::View& view);

/// The metrics of a running node's engine, and of the cluster as that node sees it.
std::vector<Sample> node_samples(Node& node, LossCount& losses);

}  // namespace drivers
