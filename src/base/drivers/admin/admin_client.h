#pragma once

#include <cstdint>
#include <memory>
#include <nlohmann/json_fwd.hpp>
#include <string>
#include <string_view>
#include <utility>

#include "base/ports/admin_channel.h"

namespace drivers {

using ApiJson = nlohmann::ordered_json;

/// How errors refer to an admin API.
struct AdminApiName {
  const char* flag;            // Sets the URL; without the dashes.
  const char* listener;        // Completes "check that --FLAG is".
  bool quotes_status = false;  // The HTTP status precedes the node's message.
};
constexpr AdminApiName kStreamAdminName{"admin-endpoint", "the admin listener of a stream node"};
constexpr AdminApiName kContainerApiName{"api", "the URL of a container node"};

/// The error for a response other than 200, with its `status` and the node's message.
///
/// 400 is invalid, 404 not_found, 409 conflict and 410 fenced. Any other status is unavailable,
/// unless the body has the code `unknown` or `corrupt`. 401 and 403 have the cause access_refused.
core::Error admin_error(const AdminApiName& api, unsigned status, std::string_view body);

/// The client of both services' admin APIs, for every release. Calls may overlap. They fail with
/// the channel's error or with admin_error().
class AdminClient {
 public:
  AdminClient(std::shared_ptr<ports::AdminChannel> channel, AdminApiName api)
      : channel_(std::move(channel)), api_(api) {}

  /// Returns the body of the response, after verifying its checksum if it has one.
  ports::Task<core::Result<std::string>> send(ports::AdminRequest request);
  ports::Task<core::Result<std::string>> get_text(std::string target);

  /// These return a JSON object. A null `body` is sent as an empty object.
  ports::Task<core::Result<ApiJson>> change(core::HttpMethod method, std::string target,
                                            ApiJson body);
  ports::Task<core::Result<ApiJson>> get(std::string target);
  ports::Task<core::Result<ApiJson>> post(std::string target, ApiJson body);

  /// The `conflict` error for a response which shows that the server does not have the route.
  tl::unexpected<core::Error> unsupported(std::string problem) const;

  /// Whether a request has been passed to the channel.
  bool has_sent() const { return has_sent_; }
  /// Whether any response has arrived.
  bool has_reached_node() const { return has_reached_node_; }

 private:
  std::shared_ptr<ports::AdminChannel> channel_;
  AdminApiName api_;
  bool has_sent_ = false;
  bool has_reached_node_ = false;
};

/// Readers for the fields of a response. A field that is missing or has another type reads as 0,
/// empty or false. A negative number also reads as 0.
namespace json_field {

std::uint64_t number(const ApiJson& object, const char* name);
std::string text(const ApiJson& object, const char* name);
bool flag(const ApiJson& object, const char* name);
ApiJson list(const ApiJson& object, const char* name);

}  // namespace json_field
}  // namespace drivers
