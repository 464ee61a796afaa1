#include "base/http/route_table.h"

#include <array>

#include "base/core/encoding/percent.h"
#include "base/http/target.h"

namespace http {

std::vector<std::string_view> method_names(Methods methods) {
  // In the order of core::HttpMethod.
  static constexpr std::array kNames{"GET", "HEAD", "PUT", "POST", "DELETE", "OPTIONS"};
  std::vector<std::string_view> names;
  for (std::size_t i = 0; i < kNames.size(); ++i) {
    if ((methods & (1U << i)) != 0) names.emplace_back(kNames[i]);
  }
  return names;
}

RouteMatch RouteTable::match(core::HttpMethod method, std::string_view path) const {
  if (api.syntax == PathSyntax::lenient && !core::percent_decode(path)) return {};
  for (const RouteSpec& route : routes) {
    if ((route.methods & method_bit(method)) == 0) continue;
    if (const auto found = match_path(route.pattern, path, api.syntax)) return {&route, *found};
  }
  return {};
}

Methods RouteTable::allowed_methods(std::string_view path) const {
  Methods methods = 0;
  for (const RouteSpec& route : routes) {
    if (!match_path(route.pattern, path, api.syntax)) continue;
    if (!route.summary.empty()) methods |= route.methods;
    if (route.methods == kAnyMethod) break;  // No request for this path reaches a later row.
  }
  return methods;
}

std::vector<permit::Need> RouteTable::needs(const core::HttpRequest& request) const {
  const RouteSpec* route = match(request.method, split_target(request.target).path).route;
  const auto right = (route == nullptr ? kViewer : route->grant).right();
  if (!right) return {};
  return {{*right}};
}

bool RouteTable::has_preview(const RouteSpec& route) const {
  const core::MessageType* request = route.details.request.type;
  return request != nullptr && core::has_field(*request, "dry_run");
}

}  // namespace http
