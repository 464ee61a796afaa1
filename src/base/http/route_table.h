#pragma once

#include <cstddef>
#include <limits>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/core/json/message_type.h"
#include "base/http/error_status.h"
#include "base/http/http_message.h"
#include "base/http/path_pattern.h"
#include "base/permit/grant.h"

namespace http {

/// A set of methods, combined with `|`.
using Methods = unsigned;

constexpr Methods method_bit(core::HttpMethod method) {
  return 1U << static_cast<unsigned>(method);
}

inline constexpr Methods kGet = method_bit(core::HttpMethod::get);
inline constexpr Methods kHead = method_bit(core::HttpMethod::head);
inline constexpr Methods kPut = method_bit(core::HttpMethod::put);
inline constexpr Methods kPost = method_bit(core::HttpMethod::post);
inline constexpr Methods kDelete = method_bit(core::HttpMethod::remove);
inline constexpr Methods kOptions = method_bit(core::HttpMethod::options);
inline constexpr Methods kRead = kGet | kHead;
inline constexpr Methods kAnyMethod = ~0U;

/// The upper-case names of the methods, in the order of an Allow header.
std::vector<std::string_view> method_names(Methods methods);

/// The right that a route requires. It has no default, so that no route is public by omission.
class RouteGrant {
 public:
  explicit constexpr RouteGrant(std::optional<permit::Right> right) : right_(right) {}

  /// Empty for a public route.
  constexpr std::optional<permit::Right> right() const { return right_; }

 private:
  std::optional<permit::Right> right_;
};

inline constexpr RouteGrant kPublic{std::nullopt};
inline constexpr RouteGrant kViewer{permit::Right::view};
inline constexpr RouteGrant kOperator{permit::Right::operate};
inline constexpr RouteGrant kAdmin{permit::Right::admin};

/// The body limit of a route that ignores the request's body.
inline constexpr std::size_t kNoBody = 0;
/// The body limit of a route that accepts every body that its listener accepts.
inline constexpr std::size_t kListenerLimit = std::numeric_limits<std::size_t>::max();

/// The body of a request or a response: a message, or a list of media types, such as `text/plain`.
struct BodySpec {
  constexpr BodySpec() = default;
  constexpr BodySpec(const char* listed) : media_types(listed) {}
  constexpr BodySpec(const core::MessageType& message) : type(&message) {}

  bool is_stated() const { return type != nullptr || !media_types.empty(); }

  std::string_view media_types{};
  const core::MessageType* type = nullptr;
};

/// The optional columns of a route. base/http/schema.h defines the notation of the parameters.
/// A row states a body only if its handler's signature does not.
struct RouteDetails {
  std::string_view query{};    // An object schema with one field per query parameter.
  std::string_view headers{};  // An object schema with one field per request header.
  BodySpec request{};
  BodySpec response{};
  std::string_view statuses = "200";  // The statuses that `response` describes, such as "200 503".
  ErrorOverrides errors{};            // Replaces the API's overrides.
};

/// A route without its handler.
struct RouteSpec {
  Methods methods;
  std::string_view pattern;  // See match_path().
  RouteGrant grant;
  std::size_t max_body_bytes;
  /// Markdown. A row without a summary is a fallback or an alias, and is not documented.
  std::string_view summary;
  RouteDetails details;
  std::string_view section{};  // The heading in the API reference.
};

/// The properties that all routes of a table share.
struct ApiSpec {
  std::string_view title;
  PathSyntax syntax = PathSyntax::exact;
  bool allows_empty_body = false;  // An empty JSON body stands for `{}`.
  /// The OpenAPI document also defines these, such as the lines of a streamed response.
  std::vector<const core::MessageType*> other_messages{};
  bool has_json_errors = true;
  ErrorOverrides errors{};
};

struct RouteMatch {
  const RouteSpec* route = nullptr;  // Null if no row matches.
  PathParameters parameters{};
};

/// The routes of one listener. Dispatch, authorization and the OpenAPI document all read it.
struct RouteTable {
  ApiSpec api;
  std::vector<RouteSpec> routes{};

  /// Returns the first row that matches. With exact syntax it does not allocate. With lenient
  /// syntax, no row matches a path that has invalid percent-encoding.
  RouteMatch match(core::HttpMethod method, std::string_view path) const;

  /// The methods of the documented rows that match `path`.
  Methods allowed_methods(std::string_view path) const;

  /// The grant of the request's row. A request without a row can only get an error, and needs
  /// `viewer`.
  std::vector<permit::Need> needs(const core::HttpRequest& request) const;

  /// Whether the route's request body has the field `dry_run`.
  bool has_preview(const RouteSpec& route) const;

  ErrorOverrides errors_of(const RouteSpec& route) const {
    return route.details.errors.empty() ? api.errors : route.details.errors;
  }
};

}  // namespace http
