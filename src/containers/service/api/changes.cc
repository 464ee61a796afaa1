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

core::Result<void> take_duration(const std::optional<std::string>& text, const char* name,
                                 std::uint64_t& ms) {
  if (!text) return {};
  const auto parsed = core::parse_duration_ms(*text);
  if (!parsed) {
    return fail(Errc::invalid,
                fmt::format("failover.{} '{}' {}", name, *text, parsed.error().context));
  }
  ms = *parsed;
  return {};
}

/// What is asked for, on top of what is in force.
core::Result<container::FailoverSettings> changed_by(const container::State& state,
                                                     const api::FailoverSettingsChange& change) {
  container::FailoverSettings settings = state.settings;
  TRY_VOID(take_duration(change.node_timeout, "node_timeout", settings.node_timeout_ms));
  TRY_VOID(take_duration(change.fence_timeout, "fence_timeout", settings.fence_timeout_ms));
  TRY_VOID(take_duration(change.probe_interval, "probe_interval", settings.probe_interval_ms));
  if (change.stop_grace) {
    const std::uint64_t default_ms = container::FailoverSettings().stop_grace_ms;
    const bool is_reset = *change.stop_grace == container::kDefaultGraceText;
    settings.stop_grace_ms = default_ms;
    if (!is_reset) TRY_VOID(take_duration(change.stop_grace, "stop_grace", settings.stop_grace_ms));
    settings.is_stop_grace_set = !is_reset && settings.stop_grace_ms == default_ms &&
                                 state.cluster.supports(container::feature::kOneGrace);
  }
  std::uint64_t drive_ms = container::drive_timeout_or_default(settings.drive_timeout_ms);
  TRY_VOID(take_duration(change.drive_timeout, "drive_timeout", drive_ms));
  if (drive_ms == 0) return fail(Errc::invalid, "failover.drive_timeout must be greater than 0s");
  settings.drive_timeout_ms = drive_ms == container::kDefaultDriveTimeoutMs ? 0 : drive_ms;
  if (change.handover) settings.handover = *container::parse_handover(change.handover->text);
  TRY_VOID(check(settings));
  return settings;
}

/// Adds a warning for each stranded instance.
api::DrainForecast report_drain(const container::DrainForecast& forecast, api::Strings& warnings) {
  api::DrainForecast report;
  for (const container::InstanceKey& key : forecast.moving) report.moving.push_back(text_of(key));
  for (const auto& [key, why] : forecast.stranded) {
    report.stranded.push_back(text_of(key));
    warnings.push_back(
        fmt::format("{} will stop and cannot run on another node: {}", text_of(key), why));
  }
  return report;
}

}  // namespace

ports::Task<core::Result<api::InstanceMoved>> move_instance(ApiCall& call,
                                                            api::InstanceMove request) {
  const container::StatePtr view = call.service.view();
  CO_TRY(const auto key, existing_instance(*view, call.name));
  CO_TRY(const core::NodeId node, existing_node(*view, request.to));
  CO_TRY_VOID(check_move(*view, key, node, request.leave_volumes));
  const container::MoveInstance command{.instance = key,
                                        .epoch = view->instances.at(key).epoch,
                                        .to = node,
                                        .at_ms = call.timers.wall_now(),
                                        .leaves_volumes = request.leave_volumes};
  CO_TRY_VOID(co_await call.propose(command, "instance " + call.name));
  co_return api::InstanceMoved{call.name, request.to};
}

ports::Task<core::Result<api::Settings>> set_failover_settings(ApiCall& call,
                                                               api::FailoverSettingsChange change) {
  for (int tries = 1;; ++tries) {
    const container::StatePtr view = call.service.view();
    CO_TRY(const auto settings, changed_by(*view, change));
    const container::SetFailoverSettings command{
        .settings = settings, .at_ms = call.timers.wall_now(), .seen = view->settings_version};
    CO_TRY(const cmdlog::Outcome outcome, co_await call.service.propose(command));
    if (outcome.holds()) co_return failover_settings(*call.service.view());
    // Somebody else changed another one of them at the same time: that stays.
    const bool is_late = outcome.verdict == cmdlog::Verdict::changed_since;
    if (!is_late || tries == kMostTries) {
      co_return std::unexpected(refusal(outcome.verdict, "the settings"));
    }
  }
}

ports::Task<core::Result<api::ChangedVolumeSettings>> set_volume_settings(
    ApiCall& call, api::VolumeSettings settings) {
  const std::string& drive = settings.default_drive;
  if (!drive.empty() && !container::is_node_name(drive)) {
    co_return fail(
        Errc::invalid,
        fmt::format("volumes.default_drive '{}' must be a valid drive name or empty", drive));
  }
  const container::SetDefaultDrive command{.drive = drive, .at_ms = call.timers.wall_now()};
  CO_TRY_VOID(co_await call.propose(command, "the settings"));
  const container::StatePtr view = call.service.view();
  api::ChangedVolumeSettings response{.settings = volume_settings(*view)};
  if (!drive.empty() && !container::is_on_any_node(*view, drive)) {
    response.warnings.push_back(fmt::format(
        "no node has a usable drive named {}, so new stacks with named volumes cannot start; "
        "see `clouduler drive ls`",
        drive));
  }
  co_return response;
}

ports::Task<core::Result<api::ChangedNode>> change_node(ApiCall& call, api::NodeChange change) {
  CO_TRY(const core::NodeId node, existing_node(*call.service.view(), call.name));
  if (!change.availability && !change.role) {
    co_return fail(Errc::invalid, R"(the body must have "availability" or "role")");
  }
  if (change.availability) {
    const container::SetAvailability command{
        .node = node,
        .availability = *container::parse_availability(change.availability->text),
        .at_ms = call.timers.wall_now()};
    CO_TRY_VOID(co_await call.propose(command, "node " + call.name));
  }
  if (change.role) {
    const container::SetRole command{.node = node,
                                     .role = *container::parse_node_role(change.role->text)};
    CO_TRY_VOID(co_await call.propose(
        command, "node " + call.name + ": too few reachable voters would remain for a quorum"));
  }
  const container::StatePtr view = call.service.view();
  api::ChangedNode response{.name = call.name, .warnings = warnings_of(voter_problems(*view))};
  if (change.availability && *change.availability == "drained" && view->nodes.contains(node)) {
    response.drain = report_drain(forecast_drain(*view, node), response.warnings);
    for (const std::string& warning : drain_volume_warnings(*view, node)) {
      response.warnings.push_back(warning);
    }
    const std::string warning = co_await storage_drain_warning(call, call.name);
    if (!warning.empty()) response.warnings.push_back(warning);
  }
  co_return response;
}

ports::Task<core::Result<api::RemovedNode>> remove_node(ApiCall& call) {
  CO_TRY_VOID(existing_node(*call.service.view(), call.name));
  CO_TRY(std::string storage_warning, co_await check_storage_without(call, call.name));
  CO_TRY(const core::NodeId node, existing_node(*call.service.view(), call.name));
  const bool is_needed =
      call.service.status().leader == node && !can_elect_without(*call.service.view(), node);
  const container::DrainForecast forecast = forecast_drain(*call.service.view(), node);
  const container::RemoveNode command{.node = node, .at_ms = call.timers.wall_now()};
  CO_TRY_VOID(co_await call.propose(
      command, "node " + call.name + ": too few reachable voters would remain for a quorum"));
  std::vector<std::string> warnings = warnings_of(voter_problems(*call.service.view()));
  if (is_needed) {
    warnings.push_back(
        fmt::format("keep the daemon of {} running until another node is the leader, because the "
                    "election needs its vote",
                    call.name));
  }
  if (std::string lost = removed_node_warning(*call.service.view(), call.name); !lost.empty())
    warnings.push_back(std::move(lost));
  if (!storage_warning.empty()) warnings.push_back(std::move(storage_warning));
  api::RemovedNode response{.removed = call.name, .warnings = std::move(warnings)};
  response.drain = report_drain(forecast, response.warnings);
  co_return response;
}

ports::Task<core::Result<api::ConfirmedNode>> confirm_node_down(ApiCall& call,
                                                                api::DownConfirmation request) {
  if (request.confirm != call.name) {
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
  co_return api::ConfirmedNode{call.name};
}

ports::Task<core::Result<api::Cluster>> finalize_container_upgrade(
    ApiCall& call, http::IgnoredFields /*request*/) {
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
  co_return describe_cluster(*call.service.view());
}

ports::Task<core::Result<api::NewJoinToken>> create_join_token(ApiCall& call,
                                                               api::JoinTokenRequest request) {
  const api::Role role = request.role.value_or("voter");
  const auto ttl_ms = core::parse_duration_ms(request.ttl.value_or("1h"));
  if (!ttl_ms || *ttl_ms == 0 || *ttl_ms > kLongestTokenMs) {
    co_return fail(Errc::invalid, fmt::format("ttl '{}' must be a duration such as 1h, at most {}",
                                              *request.ttl, core::duration_text(kLongestTokenMs)));
  }
  CO_TRY(NewToken token, call.options.new_token());
  const core::WallMs expires = call.timers.wall_now() + static_cast<core::WallMs>(*ttl_ms);
  const container::IssueToken command{
      .hash = token.hash, .role = *container::parse_node_role(role.text), .expires_ms = expires};
  CO_TRY_VOID(co_await call.propose(command, "the join token"));
  co_return api::NewJoinToken{.token = token.text,
                              .id = token.hash,
                              .role = role,
                              .expires_at = time_text(expires).value_or("")};
}

ports::Task<core::Result<api::RevokedJoinToken>> revoke_join_token(ApiCall& call) {
  const container::RevokeToken command{.hash = call.name};
  CO_TRY_VOID(co_await call.propose(command, "join token " + call.name));
  co_return api::RevokedJoinToken{call.name};
}

ports::Task<core::Result<api::Cluster>> rotate_cluster_keys(ApiCall& call,
                                                            http::IgnoredFields /*request*/) {
  CO_TRY_VOID(co_await call.options.rotate_keys());
  co_return describe_cluster(*call.service.view());
}

}  // namespace drivers
