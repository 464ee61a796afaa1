#pragma once

#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include "streams/protocol/kafka/api.h"
#include "streams/protocol/kafka/configs.h"
#include "streams/protocol/kafka/errors.h"

namespace kafka {

// ListConfigResources. Version 0 was called ListClientMetricsResources.

struct ConfigResourcesRequest {
  std::set<ConfigKind> types;  // Never empty. May contain values that have no name.
};
core::Result<ConfigResourcesRequest> read_config_resources(std::string_view body,
                                                           const RequestHeader& header);

/// Whether Kafka defines every requested type.
bool has_known_types(const ConfigResourcesRequest& request);

struct ConfigResources {
  struct Resource {
    ConfigKind kind = ConfigKind::topic;
    std::string name;
    bool operator==(const Resource&) const = default;
  };
  ErrorCode error = ErrorCode::none;
  std::vector<Resource> resources;
};
void write_config_resources(Writer& out, std::int16_t version, const ConfigResources& response);

}  // namespace kafka
