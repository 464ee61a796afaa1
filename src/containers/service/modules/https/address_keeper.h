#pragma once

#include "containers/ports/https.h"
#include "containers/service/modules/module.h"

namespace drivers {

/// Claims the public address when its holder fails, and repeats `command` while this node holds it.
/// The repetition corrects a late call of an earlier holder. A null `command`: this node has none.
/// The arguments must outlive the task.
ports::Task<void> keep_address(const ModuleContext& context, ports::AddressCommand* command);

}  // namespace drivers
