#include "containers/service/api/routes/change_routes.h"

#include <algorithm>
#include <initializer_list>
#include <string>
#include <string_view>

#include "base/drivers/http/json_answer.h"

namespace drivers {
namespace {

bool is_change_route(core::HttpMethod method, const ApiPath& path) {
  if (path.empty() || path[0] != "v1") return false;
  const auto is = [&path](std::initializer_list<std::string_view> pattern) {
    return std::equal(
        pattern.begin(), pattern.end(), path.begin() + 1, path.end(),
        [](std::string_view want, std::string_view part) { return want == "*" || want == part; });
  };
  for (const char* kind : {"stacks", "nodes", "networks", "configs", "secrets"}) {
    if (is({kind, "*"})) return true;
  }
  if (method == core::HttpMethod::remove) return is({"tokens", "*"}) || is({"backup"});
  for (const char* name : {"failover", "volumes", "network"}) {
    if (is({"settings", name})) return true;
  }
  if (is({"stacks"})) return true;
  if (method == core::HttpMethod::put) return is({"recovery-key"}) || is({"backup"});
  return is({"services", "*", "scale"}) || is({"services", "*", "restart"}) ||
         is({"stacks", "*", "rollback"}) || is({"instances", "*", "move"}) ||
         is({"nodes", "*", "confirm-down"}) || is({"cluster", "finalize-upgrade"}) ||
         is({"cluster", "rotate-keys"}) || is({"backup", "now"}) || is({"tokens"}) ||
         is({"rebalance"});
}

core::HttpResponse method_not_allowed(const char* allowed, const std::string& advice) {
  auto response = error_answer(405, "method_not_allowed", "unsupported method; use " + advice);
  response.headers.add("Allow", allowed);
  return response;
}

}  // namespace

std::optional<core::HttpResponse> refuse_unknown_change(core::HttpMethod method,
                                                        const ApiPath& path) {
  using core::HttpMethod;
  if (path == ApiPath{"ready"} || path == ApiPath{"metrics"}) {
    return method_not_allowed("GET, HEAD", "GET or HEAD");
  }
  if (method != HttpMethod::put && method != HttpMethod::post && method != HttpMethod::remove) {
    return method_not_allowed("GET, HEAD, PUT, POST, DELETE", "GET, HEAD, PUT, POST or DELETE");
  }
  if (is_change_route(method, path)) return std::nullopt;
  return error_answer(404, "not_found", "the API does not support this method on this path");
}

}  // namespace drivers
