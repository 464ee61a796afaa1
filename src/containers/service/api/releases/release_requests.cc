#include "containers/service/api/releases/release_requests.h"

#include <fmt/format.h>

#include <chrono>

#include "base/core/encoding/duration.h"
#include "containers/model/release/scale.h"
#include "containers/service/api/asked.h"

namespace drivers {
namespace {

constexpr std::uint64_t kMaxPullWaitMs = 600'000;

}  // namespace

core::Result<ServiceAddress> read_service_id(const std::string& id) {
  const std::size_t dot = id.find('.');
  if (dot == std::string::npos || dot == 0 || dot + 1 == id.size()) {
    return core::fail(core::Errc::invalid,
                      fmt::format("invalid service '{}': use STACK.SERVICE, such as shop.web", id));
  }
  return ServiceAddress{.stack = id.substr(0, dot), .service = id.substr(dot + 1)};
}

core::Result<std::optional<core::Time>> pull_wait_in(const ApiJson& asked) {
  TRY(const auto text, text_in(asked, "pull_wait"));
  if (!text) return std::nullopt;
  const auto ms = core::parse_duration_ms(*text);
  if (ms && *ms <= kMaxPullWaitMs) return core::Time(std::chrono::milliseconds(*ms));
  return core::fail(core::Errc::invalid,
                    fmt::format("pull_wait '{}' must be a duration such as 30s, at most {}", *text,
                                core::duration_text(kMaxPullWaitMs)));
}

core::Result<std::uint32_t> read_scale_request(const ApiJson& asked) {
  TRY_VOID(check_names(asked, {"replicas", "dry_run"}));
  const auto replicas = asked.find("replicas");
  if (replicas != asked.end() && replicas->is_number_unsigned() &&
      replicas->get<std::uint64_t>() <= container::kMaxScaledReplicas) {
    return replicas->get<std::uint32_t>();
  }
  return core::fail(
      core::Errc::invalid,
      fmt::format("'replicas' must be a whole number from 0 to {}", container::kMaxScaledReplicas));
}

core::Result<RollbackRequest> read_rollback_request(const std::string& stack,
                                                    const ApiJson& asked) {
  TRY_VOID(check_names(asked, {"version", "pull_wait", "new_volumes", "adopt_volumes",
                               "allow_foreign_writers", "force", "dry_run"}));
  RollbackRequest request;
  request.stack = stack;
  TRY(request.pull_wait, pull_wait_in(asked));
  const auto version = asked.find("version");
  if (version == asked.end() || version->is_null()) return request;
  if (!version->is_number_unsigned()) {
    return core::fail(core::Errc::invalid, "'version' must be a number from the stack's history");
  }
  request.version = core::Index{version->get<std::uint64_t>()};
  return request;
}

core::Result<DryRunOptions> read_dry_run_options(const ApiJson& asked) {
  DryRunOptions options;
  TRY(options.resolves_images, flag_in(asked, "resolve_images", true));
  const auto unbuilt = asked.find("unbuilt");
  if (unbuilt == asked.end()) return options;
  if (!is_text_list(*unbuilt)) {
    return core::fail(core::Errc::invalid, "'unbuilt' must be a list of service names");
  }
  options.unbuilt = unbuilt->get<container::Words>();
  return options;
}

}  // namespace drivers
