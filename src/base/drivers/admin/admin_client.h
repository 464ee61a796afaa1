#pragma once

#include <cstdint>
#include <memory>
#include <nlohmann/json.hpp>
#include <string>
#include <string_view>
#include <utility>

#include "base/core/json/message_codec.h"
#include "base/http/messages.h"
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

/// A response, with the document that it was read from. The document also has the fields of a newer
/// release, so --json prints that.
template <class Message>
struct Reply : Message {
  ApiJson json;
};

/// The client of both services' admin APIs, for every release. Calls may overlap. They fail with
/// the channel's error or with admin_error().
class AdminClient {
 public:
  AdminClient(std::shared_ptr<ports::AdminChannel> channel, AdminApiName api)
      : channel_(std::move(channel)), api_(api) {}

  /// Returns the body of the response, after verifying its checksum if it has one.
  ports::Task<core::Result<std::string>> send(ports::AdminRequest request);
  ports::Task<core::Result<std::string>> get_text(std::string target);

  /// These fail if the response lacks a field of `Response`, or has one of another type. The error
  /// is `unavailable` for a GET, and otherwise `unknown`.
  template <class Response>
  ports::Task<core::Result<Reply<Response>>> get(std::string target) {
    return call<Response>(core::HttpMethod::get, std::move(target), nullptr);
  }
  template <class Response, class Request = http::NoFields>
  ports::Task<core::Result<Reply<Response>>> post(std::string target, const Request& request = {}) {
    return call<Response>(core::HttpMethod::post, std::move(target), core::json_of(request));
  }
  template <class Response, class Request>
  ports::Task<core::Result<Reply<Response>>> put(std::string target, const Request& request) {
    return call<Response>(core::HttpMethod::put, std::move(target), core::json_of(request));
  }
  template <class Response>
  ports::Task<core::Result<Reply<Response>>> remove(std::string target) {
    return call<Response>(core::HttpMethod::remove, std::move(target), nullptr);
  }

  /// The untyped part of these, which returns a JSON object. A null `body` is sent as an empty
  /// object.
  ports::Task<core::Result<ApiJson>> change(core::HttpMethod method, std::string target,
                                            ApiJson body);

  /// The `conflict` error for a response which shows that the server does not have the route.
  std::unexpected<core::Error> unsupported(std::string problem) const;

  /// Whether a request has been passed to the channel.
  bool has_sent() const { return has_sent_; }
  /// Whether any response has arrived.
  bool has_reached_node() const { return has_reached_node_; }

 private:
  template <class Response>
  ports::Task<core::Result<Reply<Response>>> call(core::HttpMethod method, std::string target,
                                                  ApiJson body) {
    Reply<Response> reply{};
    CO_TRY_VOID(co_await call_into(method, std::move(target), std::move(body), reply.json,
                                   core::kTypeOf<Response>, static_cast<Response*>(&reply)));
    co_return reply;
  }

  /// Not a template, because each message would otherwise compile its own copy.
  ports::Task<core::Result<void>> call_into(core::HttpMethod method, std::string target,
                                            ApiJson body, ApiJson& json,
                                            const core::MessageType& type, void* response);

  std::shared_ptr<ports::AdminChannel> channel_;
  AdminApiName api_;
  bool has_sent_ = false;
  bool has_reached_node_ = false;
};

}  // namespace drivers
