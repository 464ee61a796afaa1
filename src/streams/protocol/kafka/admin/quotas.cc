#include "streams/protocol/kafka/admin/quotas.h"

#include <fmt/format.h>

#include <set>

#include "streams/protocol/kafka/admin/error_fields.h"
#include "streams/protocol/kafka/admin/limits.h"

namespace kafka {
namespace {

Quotas check_quota_component(const QuotasRequest::Component& component) {
  using MatchType = QuotasRequest::MatchType;
  const std::string& type = component.entity_type;
  if (type != "user" && type != "client-id" && type != "ip") {
    return {type.empty() ? ErrorCode::invalid_request : ErrorCode::unsupported_version,
            fmt::format("unsupported entity type '{:.100}': must be user, client-id or ip", type)};
  }
  if (component.match_type < MatchType::exact || component.match_type > MatchType::any) {
    return {ErrorCode::invalid_request,
            fmt::format("invalid match type {} for entity type '{}': must be 0, 1 or 2",
                        static_cast<int>(component.match_type), type)};
  }
  if (component.has_name != (component.match_type == MatchType::exact)) {
    return {ErrorCode::invalid_request,
            fmt::format("invalid filter for entity type '{}': match type 0 needs a name, and the "
                        "other match types take none",
                        type)};
  }
  return {};
}

}  // namespace

core::Result<QuotasRequest> read_quotas(std::string_view body, const RequestHeader& header) {
  Reader in = request_reader(body, header, kMaxAdminElements);
  QuotasRequest request;
  const std::size_t count = in.array("components");
  for (std::size_t i = 0; i < count && in.ok(); ++i) {
    QuotasRequest::Component& component = request.components.emplace_back();
    component.entity_type = in.string("entity type");
    component.match_type = static_cast<QuotasRequest::MatchType>(in.i8("match type"));
    component.has_name = in.nullable_string("match").has_value();
    in.end_struct();
  }
  (void)in.boolean("strict");
  in.end_struct();
  TRY_VOID(in.finish());
  return request;
}

Quotas describe_quotas(const QuotasRequest& request) {
  std::set<std::string_view> types;
  for (const QuotasRequest::Component& component : request.components) {
    if (Quotas checked = check_quota_component(component); checked.error != ErrorCode::none) {
      return checked;
    }
    if (!types.insert(component.entity_type).second) {
      return {ErrorCode::invalid_request,
              fmt::format("entity type '{}' may appear only once in the filter",
                          component.entity_type)};
    }
  }
  if (types.contains("ip") && types.size() > 1) {
    return {ErrorCode::invalid_request,
            "entity type 'ip' cannot be combined with 'user' or 'client-id'"};
  }
  return {};
}

void write_quotas(Writer& out, const Quotas& response) {
  out.i32(0);
  write_error_fields(out, response.error, response.message);
  if (response.error == ErrorCode::none) {
    out.array(0);
  } else {
    out.null_array();
  }
  out.end_struct();
}

}  // namespace kafka
