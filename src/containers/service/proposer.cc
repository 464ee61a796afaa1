#include "containers/service/proposer.h"

#include "base/drivers/log_proposer_definitions.h"

namespace drivers {

template class LogProposer<container::Machine>;

}  // namespace drivers
