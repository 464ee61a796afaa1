#pragma once

#include <cstddef>
#include <vector>

#include "containers/model/api/network.h"
#include "containers/service/api/discovery/catalog.h"
#include "containers/service/api/json/view_json.h"

namespace drivers::discovery {

/// One stack's share of the Traefik document. Services beyond it are left out.
inline constexpr std::size_t kMaxTraefikStackBytes = 4 << 20;

/// The names and values of the user's labels in one target group, which every instance repeats.
inline constexpr std::size_t kMaxPrometheusLabelBytes = 4 << 10;

// Both functions report problems to the catalog.

/// Traefik keeps its previous configuration if any part of the document does not decode: an unknown
/// option, a value of the wrong type, an empty section or a character that YAML forbids. The result
/// has none of these, whatever the labels are.
ApiJson traefik_document(Catalog& catalog);

std::vector<api::TargetGroup> prometheus_document(Catalog& catalog);

}  // namespace drivers::discovery
