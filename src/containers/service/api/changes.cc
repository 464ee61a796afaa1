#include "containers/service/api/changes.h"

#include <fmt/format.h>

#include <limits>
#include <utility>

#include "base/core/encoding/duration.h"
#include "containers/model/drives/mounts.h"
#include "containers/model/schedule/drain.h"
#include "containers/model/state/format.h"
#include "containers/model/state/names.h"
#include "containers/model/state/voters.h"
#include "containers/service/api/asked.h"
#include "containers/service/api/json/volumes_json.h"
#include "containers/service/api/move_check.h"
#include "containers/service/api/names.h"
#include "containers/service/modules/storage/storage_routes.h"
#include "containers/service/modules/volume_jobs/job_routes.h"

namespace drivers {
namespace {

using core::Errc;
using core::fail;

constexpr std::uint64_t kLongestTokenMs = std::uint64_t{30} * 24 * 3'600'000;
constexpr int kMostTries = 5;  // Of a change that others overtake.

core::Result<void> take_duration(const ApiJson& asked, const char* name, std::uint64_t& ms) {
  TRY(const auto text, text_in(asked, name));
  if (!text) return {};
  const auto parsed = core::parse_duration_ms(*text);
  if (!parsed) {
    return fail(Errc::invalid,
                fmt::format("failover.{} '{}' {}", name, *text, parsed.error().context));
  }
  ms = *parsed;
  return {};
}

tl::unexpected<core::Error> no_role(const std::string& text) {
  return fail(Errc::invalid, fmt::format("role '{}' must be voter or learner", text));
}

/// What is asked for, on top of what is in force.
core::Result<container::FailoverSettings> changed_by(const container::State& state,
                                                     const ApiJson& asked) {
  container::FailoverSettings settings = state.settings;
  TRY_VOID(check_names(asked, {"node_timeout", "fence_timeout", "probe_interval", "stop_grace",
                               "handover", "drive_timeout"}));
  TRY_VOID(take_duration(asked, "node_timeout", settings.node_timeout_ms));
  TRY_VOID(take_duration(asked, "fence_timeout", settings.fence_timeout_ms));
  TRY_VOID(take_duration(asked, "probe_interval", settings.probe_interval_ms));
  if (const auto grace = asked.find("stop_grace"); grace != asked.end() && !grace->is_null()) {
    const std::uint64_t default_ms = container::FailoverSettings().stop_grace_ms;
    const bool is_reset = *grace == container::kDefaultGraceText;
    settings.stop_grace_ms = default_ms;
    if (!is_reset) TRY_VOID(take_duration(asked, "stop_grace", settings.stop_grace_ms));
    settings.is_stop_grace_set = !is_reset && settings.stop_grace_ms == default_ms &&
                                 state.cluster.supports(container::feature::kOneGrace);
  }
  std::uint64_t drive_ms = container::drive_timeout_or_default(settings.drive_timeout_ms);
  TRY_VOID(take_duration(asked, "drive_timeout", drive_ms));
  if (drive_ms == 0) return fail(Errc::invalid, "failover.drive_timeout must be greater than 0s");
  settings.drive_timeout_ms = drive_ms == container::kDefaultDriveTimeoutMs ? 0 : drive_ms;
  TRY(const auto handover, text_in(asked, "handover"));
  if (handover) {
    const auto parsed = container::parse_handover(*handover);
    if (!parsed) {
      return fail(Errc::invalid,
                  fmt::format("failover.handover '{}' must be safe or prompt", *handover));
    }
    settings.handover = *parsed;
  }
  TRY_VOID(check(settings));
  return settings;
}

/// Adds to the response of a drain or a node removal what becomes of the node's instances.
void add_forecast(const container::DrainForecast& forecast, ApiJson& response) {
  response["moving"] = ApiJson::array();
  response["stranded"] = ApiJson::array();
  for (const container::InstanceKey& key : forecast.moving) {
    response["moving"].push_back(text_of(key));
  }
  for (const auto& [key, why] : forecast.stranded) {
    response["stranded"].push_back(text_of(key));
    response["warnings"].push_back(
        fmt::format("{} will stop and cannot run on another node: {}", text_of(key), why));
  }
}

}  // namespace

ApiTask remove_stack(ApiCall& call) {
  if (!call.service.view()->stacks.contains(call.name)) co_return no_such("stack", call.name);
  const container::RemoveStack command{.name = call.name, .at_ms = call.timers.wall_now()};
  CO_TRY_VOID(co_await call.propose(command, "stack " + call.name));
  const container::StatePtr view = call.service.view();
  std::size_t stopping = 0;
  std::vector<std::string> warnings;
  for (const auto& [run, row] : view->leaving) {
    if (run.instance.stack != call.name) continue;
    stopping += 1;
    const container::NodeRow& node = *find_node(*view, row.node);
    if (node.is_reachable && node.facts.has_engine) continue;
    warnings.push_back(fmt::format("{} may still be running: node {} or its Docker is unreachable",
                                   text_of(run.instance), node.name));
  }
  co_return ApiJson{
      {"removed", call.name}, {"stopping", stopping}, {"warnings", std::move(warnings)}};
}

ApiTask move_instance(ApiCall& call) {
  CO_TRY_VOID(check_names(call.body, {"to", "leave_volumes"}));
  CO_TRY(const auto to, text_in(call.body, "to"));
  if (!to) co_return fail(Errc::invalid, R"(the body must be {"to": NODE})");
  const container::StatePtr view = call.service.view();
  CO_TRY(const auto key, existing_instance(*view, call.name));
  CO_TRY(const core::NodeId node, existing_node(*call.service.view(), *to));
  CO_TRY(const bool leaves_volumes, flag_in(call.body, "leave_volumes", false));
  CO_TRY_VOID(check_move(*view, key, node, leaves_volumes));
  const container::MoveInstance command{.instance = key,
                                        .epoch = view->instances.at(key).epoch,
                                        .to = node,
                                        .at_ms = call.timers.wall_now(),
                                        .leaves_volumes = leaves_volumes};
  CO_TRY_VOID(co_await call.propose(command, "instance " + call.name));
  co_return ApiJson{{"id", call.name}, {"to", *to}};
}

ApiTask set_failover_settings(ApiCall& call) {
  for (int tries = 1;; ++tries) {
    const container::StatePtr view = call.service.view();
    CO_TRY(const auto settings, changed_by(*view, call.body));
    const container::SetFailoverSettings command{
        .settings = settings, .at_ms = call.timers.wall_now(), .seen = view->settings_version};
    CO_TRY(const cmdlog::Outcome outcome, co_await call.service.propose(command));
    if (outcome.holds()) co_return failover_settings_json(*call.service.view());
    // Somebody else changed another one of them at the same time: that stays.
    const bool is_late = outcome.verdict == cmdlog::Verdict::changed_since;
    if (!is_late || tries == kMostTries) {
      co_return tl::unexpected(refusal(outcome.verdict, "the settings"));
    }
  }
}

ApiTask set_volume_settings(ApiCall& call) {
  CO_TRY_VOID(check_names(call.body, {"default_drive"}));
  CO_TRY(const auto drive, text_in(call.body, "default_drive"));
  if (!drive) co_return fail(Errc::invalid, R"(the body must be {"default_drive": DRIVE})");
  if (!drive->empty() && !container::is_node_name(*drive)) {
    co_return fail(
        Errc::invalid,
        fmt::format("volumes.default_drive '{}' must be a valid drive name or empty", *drive));
  }
  const container::SetDefaultDrive command{.drive = *drive, .at_ms = call.timers.wall_now()};
  CO_TRY_VOID(co_await call.propose(command, "the settings"));
  const container::StatePtr view = call.service.view();
  ApiJson response = volume_settings_json(*view);
  if (!drive->empty() && !container::is_on_any_node(*view, *drive)) {
    response["warnings"].push_back(fmt::format(
        "no node has a usable drive named {}, so new stacks with named volumes cannot start; "
        "see `clouduler drive ls`",
        *drive));
  }
  co_return response;
}

ApiTask change_node(ApiCall& call) {
  CO_TRY_VOID(check_names(call.body, {"availability", "role"}));
  CO_TRY(const core::NodeId node, existing_node(*call.service.view(), call.name));
  CO_TRY(const auto availability_text, text_in(call.body, "availability"));
  CO_TRY(const auto role_text, text_in(call.body, "role"));
  const auto availability = container::parse_availability(availability_text.value_or("active"));
  const auto role = container::parse_node_role(role_text.value_or("voter"));
  if (!availability) {
    co_return fail(Errc::invalid, fmt::format("availability '{}' must be active, paused or drained",
                                              *availability_text));
  }
  if (!role) co_return no_role(*role_text);
  if (!availability_text && !role_text) {
    co_return fail(Errc::invalid, R"(the body must have "availability" or "role")");
  }
  if (availability_text) {
    const container::SetAvailability command{
        .node = node, .availability = *availability, .at_ms = call.timers.wall_now()};
    CO_TRY_VOID(co_await call.propose(command, "node " + call.name));
  }
  if (role_text) {
    const container::SetRole command{.node = node, .role = *role};
    CO_TRY_VOID(co_await call.propose(
        command, "node " + call.name + ": too few reachable voters would remain for a quorum"));
  }
  const container::StatePtr view = call.service.view();
  ApiJson response{{"name", call.name}, {"warnings", voter_warnings(*view)}};
  if (*availability == container::Availability::drained && view->nodes.contains(node)) {
    add_forecast(forecast_drain(*view, node), response);
    for (const std::string& warning : drain_volume_warnings(*view, node)) {
      response["warnings"].push_back(warning);
    }
    const std::string warning = co_await storage_drain_warning(call, call.name);
    if (!warning.empty()) response["warnings"].push_back(warning);
  }
  co_return response;
}

ApiTask remove_node(ApiCall& call) {
  CO_TRY_VOID(existing_node(*call.service.view(), call.name));
  CO_TRY(std::string storage_warning, co_await check_storage_without(call, call.name));
  CO_TRY(const core::NodeId node, existing_node(*call.service.view(), call.name));
  const bool is_needed =
      call.service.status().leader == node && !can_elect_without(*call.service.view(), node);
  const container::DrainForecast forecast = forecast_drain(*call.service.view(), node);
  const container::RemoveNode command{.node = node, .at_ms = call.timers.wall_now()};
  CO_TRY_VOID(co_await call.propose(
      command, "node " + call.name + ": too few reachable voters would remain for a quorum"));
  std::vector<std::string> warnings = voter_warnings(*call.service.view());
  if (is_needed) {
    warnings.push_back(
        fmt::format("keep the daemon of {} running until another node is the leader, because the "
                    "election needs its vote",
                    call.name));
  }
  if (std::string lost = removed_node_warning(*call.service.view(), call.name); !lost.empty())
    warnings.push_back(std::move(lost));
  if (!storage_warning.empty()) warnings.push_back(std::move(storage_warning));
  ApiJson response{{"removed", call.name}, {"warnings", std::move(warnings)}};
  add_forecast(forecast, response);
  co_return response;
}

ApiTask confirm_node_down(ApiCall& call) {
  CO_TRY(const auto confirmed, text_in(call.body, "confirm"));
  if (confirmed != call.name) {
    co_return fail(
        Errc::invalid,
        fmt::format("to confirm that the machine of node '{}' is powered off, repeat its name with "
                    "--confirm. Other nodes will then write to its replicated drives",
                    call.name));
  }
  const container::StatePtr view = call.service.view();
  std::optional<core::NodeId> node = find_node_id(*view, call.name);
  // One that was removed while it was silent may still hold up others.
  for (const auto& [id, row] : view->removed) {
    if (!node && row.name == call.name) node = id;
  }
  if (!node) co_return no_such("node", call.name);
  const container::NodeRow& row = *find_node(*view, *node);
  if (row.is_reachable) {
    co_return fail(
        Errc::conflict,
        fmt::format("node '{}' is reachable; only an unreachable node can be confirmed down",
                    call.name));
  }
  const container::ConfirmDown command{
      .node = *node, .flagged = row.flagged, .at_ms = call.timers.wall_now()};
  CO_TRY_VOID(co_await call.propose(command, "node " + call.name));
  co_return ApiJson{{"name", call.name}};
}

ApiTask finalize_container_upgrade(ApiCall& call) {
  const container::StatePtr view = call.service.view();
  std::string old;
  for (const auto& [id, row] : view->nodes) {
    if (row.facts.newest_format >= container::kNewestFormat) continue;
    old += fmt::format("{}{} ({})", old.empty() ? "" : ", ", row.name,
                       row.facts.build.empty() ? "never started" : row.facts.build);
  }
  if (!old.empty()) {
    co_return fail(Errc::conflict,
                   "cannot finalize the upgrade until these nodes run this release: " + old);
  }
  const container::SetFormatLevel command{.level = container::kNewestFormat,
                                          .at_ms = call.timers.wall_now()};
  CO_TRY_VOID(co_await call.propose(command, "the command log format"));
  co_return cluster_json(*call.service.view());
}

ApiTask create_join_token(ApiCall& call) {
  CO_TRY_VOID(check_names(call.body, {"role", "ttl"}));
  CO_TRY(const auto role_text, text_in(call.body, "role"));
  CO_TRY(const auto ttl, text_in(call.body, "ttl"));
  const auto role = container::parse_node_role(role_text.value_or("voter"));
  if (!role) co_return no_role(*role_text);
  const auto ttl_ms = core::parse_duration_ms(ttl.value_or("1h"));
  if (!ttl_ms || *ttl_ms == 0 || *ttl_ms > kLongestTokenMs) {
    co_return fail(Errc::invalid, fmt::format("ttl '{}' must be a duration such as 1h, at most {}",
                                              *ttl, core::duration_text(kLongestTokenMs)));
  }
  CO_TRY(NewToken token, call.options.new_token());
  const core::WallMs expires = call.timers.wall_now() + static_cast<core::WallMs>(*ttl_ms);
  const container::IssueToken command{.hash = token.hash, .role = *role, .expires_ms = expires};
  CO_TRY_VOID(co_await call.propose(command, "the join token"));
  co_return ApiJson{{"token", token.text},
                    {"id", token.hash},
                    {"role", name_of(*role)},
                    {"expires_at", time_json(expires)}};
}

ApiTask revoke_join_token(ApiCall& call) {
  const container::RevokeToken command{.hash = call.name};
  CO_TRY_VOID(co_await call.propose(command, "join token " + call.name));
  co_return ApiJson{{"revoked", call.name}};
}

ApiTask rotate_cluster_keys(ApiCall& call) {
  CO_TRY_VOID(co_await call.options.rotate_keys());
  co_return cluster_json(*call.service.view());
}

}  // namespace drivers
