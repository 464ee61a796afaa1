#pragma once

#include <set>
#include <string>

#include "containers/model/https/certificates.h"
#include "containers/model/state/state.h"

namespace drivers {

/// The file for the cluster's own proxy on one node. It has private keys. Backends on the `silent`
/// nodes are left out, unless their service has no others.
std::string proxy_document(const container::State& state,
                           const container::Certificates& certificates,
                           const container::Certificate& default_certificate,
                           std::set<core::NodeId> silent);

}  // namespace drivers
