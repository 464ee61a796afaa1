#include "containers/service/restore/cluster_restorer.h"

#include <fmt/format.h>

#include "base/core/encoding/base64.h"
#include "base/core/encoding/percent.h"
#include "containers/model/api/cluster.h"
#include "containers/model/api/network.h"
#include "containers/model/api/settings.h"
#include "containers/model/api/stacks.h"
#include "containers/model/backup/volume_backup.h"

namespace drivers {
namespace {

using core::Errc;
using http::IgnoredFields;

/// Returns nothing if the cluster does not have the item.
template <class Item>
ports::Task<core::Result<std::optional<Item>>> find_present(AdminClient& client,
                                                            std::string target) {
  auto present = co_await client.get<Item>(std::move(target));
  if (present) co_return std::optional<Item>(std::move(*present));
  if (present.error().code == Errc::not_found) co_return std::nullopt;
  co_return std::unexpected(present.error());
}

std::string restored_setting_text(const ApiJson& value) {
  return value.is_string() ? value.get<std::string>() : value.dump();
}

ports::Task<core::Result<void>> compare_settings(AdminClient& client, RestoreStep& step) {
  CO_TRY(const auto reply, co_await client.get<IgnoredFields>(step.target));
  ApiJson present = reply.json;
  // Only a grace that an operator has set applies to compose stacks too.
  if (present.contains("compose_stop_grace") &&
      present["compose_stop_grace"] != present["stop_grace"]) {
    present["stop_grace"] = container::kDefaultGraceText;
  }
  for (const auto& [name, value] : step.body.items()) {
    const std::string now = restored_setting_text(present.value(name, ApiJson("-")));
    const std::string then = restored_setting_text(value);
    if (now != then) step.difference += fmt::format("  {}: {} -> {}\n", name, now, then);
  }
  step.change = step.difference.empty() ? "none" : "changed";
  if (!step.floating_ip.empty() && present.value("floating_ip", ApiJson()) != step.floating_ip) {
    step.note = fmt::format(
        "the floating IP is not restored, because the backed-up cluster may still use it. Once "
        "that cluster is shut down, run `clouduler settings set network.floating_ip={}`",
        step.floating_ip);
  }
  co_return core::Result<void>();
}

ports::Task<core::Result<void>> compare_network(AdminClient& client, RestoreStep& step) {
  CO_TRY(const auto present, co_await find_present<api::Network>(client, step.target));
  CO_TRY(const auto saved, core::read_request<api::NewNetwork>(step.body));
  if (present && present->internal != saved.internal) {
    co_return core::fail(
        Errc::conflict,
        fmt::format("the network is internal only in the {}, so nothing was changed. Remove the "
                    "cluster's network and its stacks, or select other stacks with --stack",
                    saved.internal ? "backup" : "cluster"));
  }
  step.change = present ? "none" : "new";
  co_return core::Result<void>();
}

/// A dry run cannot show that a stack will join a network which an earlier step creates.
ports::Task<core::Result<void>> compare_joined_networks(AdminClient& client, RestoreStep& step) {
  for (const std::string& network : step.networks) {
    const std::string target = "/v1/networks/" + core::percent_encode(network);
    CO_TRY(const auto present, co_await find_present<api::Network>(client, target));
    if (present) continue;
    step.change = "changed";
    step.difference += fmt::format("  the stack joins the cluster network {}\n", network);
  }
  co_return core::Result<void>();
}

auto send_volumes(AdminClient& client, const RestoreStep& step, bool is_dry) {
  const api::VolumeRecordRestore request{.saved = volumes_message(step.volumes), .dry_run = is_dry};
  return client.post<api::VolumeRecordsRestored>(step.target, request);
}

ports::Task<core::Result<void>> compare_volumes(AdminClient& client, RestoreStep& step) {
  CO_TRY(const auto response, co_await send_volumes(client, step, true));
  step.change = response.change.text;
  for (const api::AddedVolumeRecord& volume : response.added) {
    step.difference += fmt::format("  {}: {}\n", volume.name, volume.location);
  }
  step.note = fmt::format("{}", fmt::join(response.warnings, "\nnote: "));
  co_return core::Result<void>();
}

/// Adds to the difference of a stack whether it will be stopped.
void describe_stops(const api::DeployResult& response, RestoreStep& step) {
  const container::Words missing = missing_volume_lines(response);
  if (!missing.empty()) {
    step.difference += "  the stack will be stopped, because volumes are missing:\n";
  } else if (step.deploy.stopped) {
    step.difference += "  the stack will be stopped, as it is in the backup\n";
  } else if (response.stopped == true) {
    step.difference += "  the stack will be stopped\n";
    for (const std::string& warning : response.warnings) {
      step.difference += "    " + warning + "\n";
    }
  }
  for (const std::string& line : missing) step.difference += "    " + line + "\n";
  for (const std::string& service : step.deploy.stopped_services.value_or(container::Words())) {
    step.difference +=
        fmt::format("  service {} will be stopped, as it is in the backup\n", service);
  }
}

void describe_images(const api::DeployResult& response, RestoreStep& step) {
  if (!response.forecast.services) return;
  for (const api::ServiceForecast& service : *response.forecast.services) {
    for (const std::string& setting : service.settings) {
      if (!setting.starts_with("image")) continue;
      step.difference += fmt::format("  service {} gets another image\n", service.name);
    }
  }
}

ports::Task<core::Result<void>> compare_file(AdminClient& client, ClusterRestorer::Diff diff,
                                             RestoreStep& step) {
  CO_TRY(const auto present, co_await find_present<api::File>(client, step.target));
  if (present && step.keeps_present) {
    step.change = "none";
    co_return core::Result<void>();
  }
  CO_TRY(auto request, core::read_request<api::FileContent>(step.body));
  request.dry_run = true;
  CO_TRY(const auto response, co_await client.put<api::FileResult>(step.target, request));
  step.change = response.change.value_or("changed").text;
  if (step.change == "changed" && !step.text.empty()) {
    const std::string coded = present ? present->base64.value_or("") : "";
    step.difference = diff(step.what, core::decode_base64(coded).value_or(""), step.text);
  }
  co_return core::Result<void>();
}

ports::Task<core::Result<void>> compare_stack(AdminClient& client, ClusterRestorer::Diff diff,
                                              RestoreStep& step) {
  CO_TRY(const auto present, co_await find_present<api::WholeStack>(client, step.target));
  if (present) {  // A restore neither stops nor starts a stack that the cluster has.
    step.deploy.stopped = false;
    step.deploy.stopped_services.reset();
  }
  api::Deploy request = step.deploy;
  request.dry_run = true;
  if (!request.resolve_images) request.resolve_images = false;
  if (!step.volumes.rows.empty()) request.saved_volumes = volumes_message(step.volumes);
  CO_TRY(const auto response, co_await client.put<api::DeployResult>(step.target, request));
  step.change = response.change.value_or("changed").text;
  if (step.change == "none") co_return co_await compare_joined_networks(client, step);
  if (step.change == "changed") {
    step.difference = diff(step.what, present ? present->details.compose : "", step.text);
    describe_images(response, step);
    if (step.difference.empty()) {
      step.difference = "  the stack's variables, files or network modes differ\n";
    }
  }
  const bool has_defaults = step.deploy.compose_defaults == true;
  if (present && present->summary.compose_defaults != has_defaults) {
    step.difference += fmt::format("  the compose defaults will be {}, as in the backup\n",
                                   has_defaults ? "on" : "off");
  }
  describe_stops(response, step);
  co_return core::Result<void>();
}

container::Words restored_lines(const RestoreStep& step, const api::DeployResult& response) {
  container::Words lines{step.what + " is restored"};
  const container::Words missing = missing_volume_lines(response);
  if (!missing.empty()) {
    lines.front() += " but stopped, because volumes are missing:";
  } else if (response.stopped == true) {
    lines.front() +=
        fmt::format(" but stopped; start it with `clouduler stack start {}`", response.name);
  }
  for (const std::string& line : missing) lines.push_back("  " + line);
  for (const std::string& warning : response.warnings) {
    lines.push_back("  " + warning);
  }
  return lines;
}

auto set_network_enabled(AdminClient& client, bool is_enabled) {
  return client.put<IgnoredFields>("/v1/settings/network",
                                   api::NetworkSettingsChange{.enabled = is_enabled});
}

/// A network outlasts turning the cluster network off, but can be created only while that is on.
ports::Task<core::Result<void>> create_while_enabled(AdminClient& client, const RestoreStep& step) {
  CO_TRY_VOID(co_await set_network_enabled(client, true));
  auto created = co_await client.put<api::Network>(step.target, step.body);
  CO_TRY_VOID(co_await set_network_enabled(client, false));
  CO_TRY_VOID(created);
  co_return core::Result<void>();
}

}  // namespace

ports::Task<core::Result<void>> ClusterRestorer::check_quorum() {
  CO_TRY(const auto list, co_await client_.get<api::NodeList>("/v1/nodes"));
  for (const api::Node& node : list.nodes) {
    if (node.leader) co_return core::Result<void>();
  }
  co_return core::fail(Errc::unavailable,
                       "cannot restore because the cluster has no quorum. If a majority of the "
                       "voters is permanently lost, run `clouduler emergency` first");
}

ports::Task<core::Result<void>> ClusterRestorer::compare_step(RestoreStep& step) {
  if (step.kind == RestoreStep::Kind::settings) return compare_settings(client_, step);
  if (step.kind == RestoreStep::Kind::network) return compare_network(client_, step);
  if (step.kind == RestoreStep::Kind::volumes) return compare_volumes(client_, step);
  if (step.kind == RestoreStep::Kind::file) return compare_file(client_, diff_, step);
  return compare_stack(client_, diff_, step);
}

ports::Task<core::Result<void>> ClusterRestorer::compare(std::vector<RestoreStep>& steps) {
  for (RestoreStep& step : steps) {
    auto comparing = compare_step(step);
    const auto compared = co_await std::move(comparing);
    if (!compared)
      co_return core::fail(compared.error(), step.what + ": " + compared.error().context);
  }
  co_return core::Result<void>();
}

ports::Task<core::Result<void>> ClusterRestorer::send_settings(const RestoreStep& step) {
  const auto done = co_await client_.put<IgnoredFields>(step.target, step.body);
  if (done) co_return core::Result<void>();
  if (done.error().code != Errc::invalid || !step.body.contains("range"))
    co_return std::unexpected(done.error());
  // Other hosts may have routes in the saved range. The stacks work with any range.
  ApiJson rest = step.body;
  rest.erase("range");
  rest.erase("subnet_prefix");
  CO_TRY_VOID(co_await client_.put<IgnoredFields>(step.target, rest));
  notice_("warning: the cluster keeps its own address range: " + done.error().context);
  co_return core::Result<void>();
}

ports::Task<core::Result<container::Words>> ClusterRestorer::send_step(const RestoreStep& step) {
  if (step.kind == RestoreStep::Kind::stack) {
    CO_TRY(const auto response, co_await client_.put<api::DeployResult>(step.target, step.deploy));
    co_return restored_lines(step, response);
  }
  if (step.kind == RestoreStep::Kind::settings) {
    CO_TRY_VOID(co_await send_settings(step));
  } else if (step.kind == RestoreStep::Kind::volumes) {
    CO_TRY_VOID(co_await send_volumes(client_, step, false));
  } else if (step.is_network_off) {
    CO_TRY_VOID(co_await create_while_enabled(client_, step));
  } else if (step.kind == RestoreStep::Kind::file && step.change == "new") {
    CO_TRY_VOID(co_await client_.post<api::FileResult>(step.target, step.body));
  } else {
    CO_TRY_VOID(co_await client_.put<IgnoredFields>(step.target, step.body));
  }
  co_return container::Words(1, step.what + " is restored");
}

ports::Task<core::Result<void>> ClusterRestorer::apply(const std::vector<RestoreStep>& steps) {
  for (const RestoreStep& step : steps) {
    if (step.change == "none") continue;
    const auto done = co_await send_step(step);
    if (!done) co_return core::fail(done.error(), step.what + ": " + done.error().context);
    for (const std::string& line : *done) notice_(line);
  }
  co_return core::Result<void>();
}

}  // namespace drivers
