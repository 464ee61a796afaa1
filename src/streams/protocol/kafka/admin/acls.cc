#include "streams/protocol/kafka/admin/acls.h"

#include "streams/protocol/kafka/admin/error_fields.h"

namespace kafka {

bool AclFilter::matches(const AclResource& resource) const {
  if (type != AclResourceType::any && type != resource.type) return false;
  if (pattern != AclPattern::match) {
    const bool has_pattern = pattern == AclPattern::any || pattern == resource.pattern;
    return has_pattern && (!name || *name == resource.name);
  }
  if (!name) return true;
  if (resource.pattern == AclPattern::prefixed) return name->starts_with(resource.name);
  return *name == resource.name || resource.name == kAclWildcard;
}

bool AclFilter::matches(const AclEntry& entry) const {
  return (!principal || *principal == entry.principal) && (!host || *host == kAclWildcard) &&
         (operation == AclOperation::any || operation == entry.operation) &&
         (permission == AclPermission::any || permission == AclPermission::allow);
}

core::Result<AclFilter> read_acl_filter(std::string_view body, const RequestHeader& header) {
  Reader in = request_reader(body, header);
  AclFilter filter;
  filter.type = static_cast<AclResourceType>(in.i8("resource type"));
  filter.name = in.nullable_string("resource name");
  filter.pattern = static_cast<AclPattern>(in.i8("pattern type"));
  filter.principal = in.nullable_string("principal");
  filter.host = in.nullable_string("host");
  filter.operation = static_cast<AclOperation>(in.i8("operation"));
  filter.permission = static_cast<AclPermission>(in.i8("permission type"));
  in.end_struct();
  TRY_VOID(in.finish());
  if (filter.type == AclResourceType{} || filter.pattern == AclPattern{} ||
      filter.operation == AclOperation{} || filter.permission == AclPermission{}) {
    return core::fail(core::Errc::invalid,
                      "the filter contains the code 0 (UNKNOWN); use 1 (ANY) to match all values");
  }
  return filter;
}

void write_acls(Writer& out, const Acls& response) {
  out.i32(0);
  write_error_fields(out, response.error, response.message);
  out.array(response.entries.size());
  for (const auto& [resource, entries] : response.entries) {
    out.i8(static_cast<std::int8_t>(resource.type));
    out.string(resource.name);
    out.i8(static_cast<std::int8_t>(resource.pattern));
    out.array(entries.size());
    for (const AclEntry& entry : entries) {
      out.string(entry.principal);
      out.string(kAclWildcard);
      out.i8(static_cast<std::int8_t>(entry.operation));
      out.i8(static_cast<std::int8_t>(AclPermission::allow));
      out.end_struct();
    }
    out.end_struct();
  }
  out.end_struct();
}

}  // namespace kafka
