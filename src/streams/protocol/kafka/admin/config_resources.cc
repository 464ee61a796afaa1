#include "streams/protocol/kafka/admin/config_resources.h"

#include <algorithm>
#include <array>

#include "streams/protocol/kafka/admin/error_fields.h"
#include "streams/protocol/kafka/admin/limits.h"

namespace kafka {
namespace {

constexpr std::array kConfigKinds{ConfigKind::topic, ConfigKind::broker, ConfigKind::broker_logger,
                                  ConfigKind::client_metrics, ConfigKind::group};

}  // namespace

core::Result<ConfigResourcesRequest> read_config_resources(std::string_view body,
                                                           const RequestHeader& header) {
  Reader in = request_reader(body, header, kMaxAdminElements);
  ConfigResourcesRequest request;
  if (header.version == 0) {
    request.types.insert(ConfigKind::client_metrics);
  } else {
    const std::size_t count = in.array("resource types");
    for (std::size_t i = 0; i < count && in.ok(); ++i) {
      request.types.insert(static_cast<ConfigKind>(in.i8("resource type")));
    }
    if (count == 0) request.types.insert(kConfigKinds.begin(), kConfigKinds.end());
  }
  in.end_struct();
  TRY_VOID(in.finish());
  return request;
}

bool has_known_types(const ConfigResourcesRequest& request) {
  return std::includes(kConfigKinds.begin(), kConfigKinds.end(), request.types.begin(),
                       request.types.end());
}

void write_config_resources(Writer& out, std::int16_t version, const ConfigResources& response) {
  out.i32(0);
  write_error_code(out, response.error);
  out.array(response.resources.size());
  for (const ConfigResources::Resource& resource : response.resources) {
    out.string(resource.name);
    if (version >= 1) out.i8(static_cast<std::int8_t>(resource.kind));
    out.end_struct();
  }
  out.end_struct();
}

}  // namespace kafka
