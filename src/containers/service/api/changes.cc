#include "containers/service/api/changes.h"

#include <fmt/format.h>

#include <limits>
#include <utility>

#include "base/core/encoding/duration.h"
#include "containers/model/schedule/drain.h"
#include "containers/model/state/files.h"
#include "containers/model/state/format.h"
#include "containers/model/state/names.h"
#include "containers/model/state/voters.h"
#include "containers/service/api/asked.h"
#include "containers/service/api/move_check.h"
#include "containers/service/api/names.h"
#include "containers/service/api/releases/release_requests.h"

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
core::Result<container::FailoverSettings> changed_by(container::FailoverSettings settings,
                                                     const ApiJson& asked) {
  TRY_VOID(check_names(asked, {"node_timeout", "fence_timeout", "probe_interval", "stop_grace",
                               "handover", "drive_timeout"}));
  TRY_VOID(take_duration(asked, "node_timeout", settings.node_timeout_ms));
  TRY_VOID(take_duration(asked, "fence_timeout", settings.fence_timeout_ms));
  TRY_VOID(take_duration(asked, "probe_interval", settings.probe_interval_ms));
  TRY_VOID(take_duration(asked, "stop_grace", settings.stop_grace_ms));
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

const char* change_of(const container::State& state, const container::PutFile& command) {
  const auto found = state.files.find(command.file);
  if (found == state.files.end()) return "new";
  return found->second.text == command.text ? "none" : "changed";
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

ports::Task<core::Result<std::uint64_t>> ContainerChanges::propose(container::Command command,
                                                                   std::string what) {
  CO_TRY(const cmdlog::Outcome outcome, co_await service_.propose(std::move(command)));
  if (outcome.holds()) co_return outcome.value;
  co_return tl::unexpected(refusal(outcome.verdict, what));
}

core::Result<core::NodeId> ContainerChanges::node_called(const std::string& name) const {
  const auto id = find_node_id(*service_.view(), name);
  if (!id) return fail(Errc::not_found, fmt::format("node '{}' does not exist", name));
  return *id;
}

ContainerChanges::Answer ContainerChanges::remove_stack(std::string name) {
  if (!service_.view()->stacks.contains(name)) {
    co_return fail(Errc::not_found, fmt::format("stack '{}' does not exist", name));
  }
  const container::RemoveStack command{.name = name, .at_ms = timers_.wall_now()};
  CO_TRY_VOID(co_await propose(command, "stack " + name));
  const container::StatePtr view = service_.view();
  std::size_t stopping = 0;
  std::vector<std::string> warnings;
  for (const auto& [run, row] : view->leaving) {
    if (run.instance.stack != name) continue;
    stopping += 1;
    const container::NodeRow& node = *find_node(*view, row.node);
    if (node.is_reachable && node.facts.has_engine) continue;
    warnings.push_back(fmt::format("{} may still be running: node {} or its Docker is unreachable",
                                   text_of(run.instance), node.name));
  }
  co_return ApiJson{{"removed", name}, {"stopping", stopping}, {"warnings", std::move(warnings)}};
}

ContainerChanges::Answer ContainerChanges::move_instance(std::string id, ApiJson asked) {
  CO_TRY_VOID(check_names(asked, {"to", "leave_volumes"}));
  CO_TRY(const auto to, text_in(asked, "to"));
  if (!to) co_return fail(Errc::invalid, R"(the body must be {"to": NODE})");
  const container::StatePtr view = service_.view();
  const auto key = container::parse_instance_key(id);
  const auto found = key ? view->instances.find(*key) : view->instances.end();
  if (found == view->instances.end()) {
    co_return fail(Errc::not_found, fmt::format("instance '{}' does not exist", id));
  }
  CO_TRY(const core::NodeId node, node_called(*to));
  CO_TRY(const bool leaves_volumes, flag_in(asked, "leave_volumes", false));
  CO_TRY_VOID(check_move(*view, *key, node, leaves_volumes));
  const container::MoveInstance command{.instance = *key,
                                        .epoch = found->second.epoch,
                                        .to = node,
                                        .at_ms = timers_.wall_now(),
                                        .leaves_volumes = leaves_volumes};
  CO_TRY_VOID(co_await propose(command, "instance " + id));
  co_return ApiJson{{"id", id}, {"to", *to}};
}

ContainerChanges::Answer ContainerChanges::set_failover(ApiJson asked) {
  for (int tries = 1;; ++tries) {
    const container::StatePtr view = service_.view();
    CO_TRY(const auto settings, changed_by(view->settings, asked));
    const container::SetFailoverSettings command{
        .settings = settings, .at_ms = timers_.wall_now(), .seen = view->settings_version};
    CO_TRY(const cmdlog::Outcome outcome, co_await service_.propose(command));
    if (outcome.holds()) co_return failover_settings_json(*service_.view());
    // Somebody else changed another one of them at the same time: that stays.
    const bool is_late = outcome.verdict == cmdlog::Verdict::changed_since;
    if (!is_late || tries == kMostTries) {
      co_return tl::unexpected(refusal(outcome.verdict, "the settings"));
    }
  }
}

ContainerChanges::Answer ContainerChanges::set_volumes(ApiJson asked) {
  CO_TRY_VOID(check_names(asked, {"default_drive"}));
  CO_TRY(const auto drive, text_in(asked, "default_drive"));
  if (!drive) co_return fail(Errc::invalid, R"(the body must be {"default_drive": DRIVE})");
  if (!drive->empty() && !container::is_node_name(*drive)) {
    co_return fail(
        Errc::invalid,
        fmt::format("volumes.default_drive '{}' must be a valid drive name or empty", *drive));
  }
  const container::SetDefaultDrive command{.drive = *drive, .at_ms = timers_.wall_now()};
  CO_TRY_VOID(co_await propose(command, "the settings"));
  const container::StatePtr view = service_.view();
  ApiJson response = volume_settings_json(*view);
  const auto has_it = [&](const auto& node) { return node.second.facts.drives.contains(*drive); };
  if (!drive->empty() && std::ranges::none_of(view->nodes, has_it)) {
    response["warnings"].push_back(fmt::format(
        "no node has a usable drive named {}, so new stacks with named volumes cannot start; "
        "see `clouduler drive ls`",
        *drive));
  }
  co_return response;
}

ContainerChanges::Answer ContainerChanges::change_node(std::string name, ApiJson asked) {
  CO_TRY_VOID(check_names(asked, {"availability", "role"}));
  CO_TRY(const core::NodeId node, node_called(name));
  CO_TRY(const auto availability_text, text_in(asked, "availability"));
  CO_TRY(const auto role_text, text_in(asked, "role"));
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
        .node = node, .availability = *availability, .at_ms = timers_.wall_now()};
    CO_TRY_VOID(co_await propose(command, "node " + name));
  }
  if (role_text) {
    const container::SetRole command{.node = node, .role = *role};
    CO_TRY_VOID(co_await propose(
        command, "node " + name + ": too few reachable voters would remain for a quorum"));
  }
  const container::StatePtr view = service_.view();
  ApiJson response{{"name", name}, {"warnings", voter_warnings(*view)}};
  if (*availability == container::Availability::drained && view->nodes.contains(node)) {
    add_forecast(forecast_drain(*view, node), response);
  }
  co_return response;
}

ContainerChanges::Answer ContainerChanges::remove_node(std::string name) {
  CO_TRY(const core::NodeId node, node_called(name));
  const bool is_needed =
      service_.status().leader == node && !can_elect_without(*service_.view(), node);
  const container::DrainForecast forecast = forecast_drain(*service_.view(), node);
  const container::RemoveNode command{.node = node, .at_ms = timers_.wall_now()};
  CO_TRY_VOID(co_await propose(
      command, "node " + name + ": too few reachable voters would remain for a quorum"));
  std::vector<std::string> warnings = voter_warnings(*service_.view());
  if (is_needed) {
    warnings.push_back(
        fmt::format("keep the daemon of {} running until another node is the leader, because the "
                    "election needs its vote",
                    name));
  }
  ApiJson response{{"removed", name}, {"warnings", std::move(warnings)}};
  add_forecast(forecast, response);
  co_return response;
}

ContainerChanges::Answer ContainerChanges::confirm_down(std::string name, ApiJson asked) {
  CO_TRY(const auto confirmed, text_in(asked, "confirm"));
  if (confirmed != name) {
    co_return fail(
        Errc::invalid,
        fmt::format("to confirm that the machine of node '{}' is powered off, repeat its name with "
                    "--confirm. Other nodes will then write to its replicated drives",
                    name));
  }
  const container::StatePtr view = service_.view();
  std::optional<core::NodeId> node = find_node_id(*view, name);
  // One that was removed while it was silent may still hold up others.
  for (const auto& [id, row] : view->removed) {
    if (!node && row.name == name) node = id;
  }
  if (!node) co_return fail(Errc::not_found, fmt::format("node '{}' does not exist", name));
  const container::NodeRow& row = *find_node(*view, *node);
  if (row.is_reachable) {
    co_return fail(
        Errc::conflict,
        fmt::format("node '{}' is reachable; only an unreachable node can be confirmed down",
                    name));
  }
  const container::ConfirmDown command{
      .node = *node, .flagged = row.flagged, .at_ms = timers_.wall_now()};
  CO_TRY_VOID(co_await propose(command, "node " + name));
  co_return ApiJson{{"name", name}};
}

ContainerChanges::Answer ContainerChanges::finalize_upgrade() {
  const container::StatePtr view = service_.view();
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
                                          .at_ms = timers_.wall_now()};
  CO_TRY_VOID(co_await propose(command, "the command log format"));
  co_return cluster_json(*service_.view());
}

ContainerChanges::Answer ContainerChanges::make_token(ApiJson asked) {
  CO_TRY_VOID(check_names(asked, {"role", "ttl"}));
  CO_TRY(const auto role_text, text_in(asked, "role"));
  CO_TRY(const auto ttl, text_in(asked, "ttl"));
  const auto role = container::parse_node_role(role_text.value_or("voter"));
  if (!role) co_return no_role(*role_text);
  const auto ttl_ms = core::parse_duration_ms(ttl.value_or("1h"));
  if (!ttl_ms || *ttl_ms == 0 || *ttl_ms > kLongestTokenMs) {
    co_return fail(Errc::invalid, fmt::format("ttl '{}' must be a duration such as 1h, at most {}",
                                              *ttl, core::duration_text(kLongestTokenMs)));
  }
  CO_TRY(NewToken token, new_token_());
  const core::WallMs expires = timers_.wall_now() + static_cast<core::WallMs>(*ttl_ms);
  const container::IssueToken command{.hash = token.hash, .role = *role, .expires_ms = expires};
  CO_TRY_VOID(co_await propose(command, "the join token"));
  co_return ApiJson{{"token", token.text},
                    {"id", token.hash},
                    {"role", name_of(*role)},
                    {"expires_at", time_json(expires)}};
}

ContainerChanges::Answer ContainerChanges::revoke_token(std::string id) {
  const container::RevokeToken command{.hash = id};
  CO_TRY_VOID(co_await propose(command, "join token " + id));
  co_return ApiJson{{"revoked", id}};
}

ContainerChanges::Answer ContainerChanges::put_file(container::PutFile command, bool is_new) {
  const std::string what = text_of(command.file);
  const container::StatePtr view = service_.view();
  const auto found = view->files.find(command.file);
  const bool is_there = found != view->files.end();
  if (!is_new && !is_there) {
    co_return fail(Errc::not_found, text_of(command.file) + " does not exist");
  }
  if (!is_new) command.seen = found->second.version;
  command.at_ms = timers_.wall_now();
  const std::string name = command.file.name;
  CO_TRY(const std::uint64_t version, co_await propose(std::move(command), what));
  co_return ApiJson{{"name", name}, {"version", version}};
}

ContainerChanges::Answer ContainerChanges::remove_file(container::FileKey file) {
  const std::string what = text_of(file);
  const auto users = users_of(*service_.view(), file);
  if (!users.empty()) {
    co_return fail(Errc::conflict, fmt::format("{} is used by {}", what, fmt::join(users, ", ")));
  }
  container::RemoveFile command{.file = file, .at_ms = timers_.wall_now()};
  CO_TRY_VOID(co_await propose(std::move(command), what));
  co_return ApiJson{{"removed", file.name}};
}

ContainerChanges::Answer ContainerChanges::compare(container::PutFile command) {
  co_return ApiJson{{"name", command.file.name},
                    {"change", change_of(*service_.view(), command)},
                    {"warnings", ApiJson::array()}};
}

}  // namespace drivers
