#pragma once

#include <map>
#include <string>

#include "containers/model/compose/rules.h"

namespace container::compose {

/// Warns about keys that are supported, but have no effect or only a partial one together with
/// other keys of this file.
void warn_of_keys_without_effect(const Place& root,
                                 const std::map<std::string, ReadService>& services);

/// The text of the warning about replicas that publish a fixed port in host mode.
std::string host_port_warning(std::uint32_t replicas, std::uint16_t port);

}  // namespace container::compose
