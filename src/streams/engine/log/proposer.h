#pragma once

#include "base/drivers/log_proposer.h"
#include "streams/model/state/machine.h"

namespace drivers {

/// The stream service's.
using Proposer = LogProposer<stream::Machine>;

extern template class LogProposer<stream::Machine>;

}  // namespace drivers
