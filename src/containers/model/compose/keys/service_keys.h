#pragma once

#include "containers/model/compose/service.h"

namespace container::compose {

/// Every key that a service of a compose file may have: what is read of it, or why it is not.
void read_service_keys(const Place& place, ServiceDraft& draft);

}  // namespace container::compose
