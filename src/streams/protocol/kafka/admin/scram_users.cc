#include "streams/protocol/kafka/admin/scram_users.h"

#include "streams/protocol/kafka/admin/error_fields.h"
#include "streams/protocol/kafka/admin/limits.h"

namespace kafka {

core::Result<ScramUsersRequest> read_scram_users(std::string_view body,
                                                 const RequestHeader& header) {
  Reader in = request_reader(body, header, kMaxAdminElements);
  ScramUsersRequest request;
  const std::size_t count = in.nullable_array("users").value_or(0);
  for (std::size_t i = 0; i < count && in.ok(); ++i) {
    request.users.emplace_back(in.string("user name"));
    in.end_struct();
  }
  in.end_struct();
  TRY_VOID(in.finish());
  return request;
}

void write_scram_users(Writer& out, const ScramUsers& response) {
  out.i32(0);
  write_error_fields(out, ErrorCode::none, "");
  out.array(response.users.size());
  for (const ScramUsers::User& user : response.users) {
    out.string(user.name);
    write_error_fields(out, user.error, user.message);
    out.array(user.credentials.size());
    for (const ScramUsers::Credential& credential : user.credentials) {
      out.i8(static_cast<std::int8_t>(credential.mechanism));
      out.i32(credential.iterations);
      out.end_struct();
    }
    out.end_struct();
  }
  out.end_struct();
}

}  // namespace kafka
