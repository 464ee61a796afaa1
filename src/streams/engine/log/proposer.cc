#include "streams/engine/log/proposer.h"

#include "base/drivers/log_proposer_definitions.h"

namespace drivers {

template class LogProposer<stream::Machine>;

}  // namespace drivers
