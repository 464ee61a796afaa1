#pragma once

#include <atomic>
#include <string>
#include <vector>

#include "containers/ports/https.h"

namespace adapters {

/// The blocking form of ports::AcmeClient::probe(). It returns soon after `cancel` is set.
core::Result<std::vector<container::AddressProbe>> probe_domain(const std::string& domain,
                                                                const std::string& thumbprint,
                                                                const std::atomic<bool>& cancel);

}  // namespace adapters
