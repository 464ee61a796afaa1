#pragma once

#include "base/drivers/log_proposer.h"
#include "containers/model/apply/machine.h"

namespace drivers {

/// The container service's.
using ContainerProposer = LogProposer<container::Machine>;

extern template class LogProposer<container::Machine>;

}  // namespace drivers
