#include "containers/service/restore/cluster_restorer.h"

#include <fmt/format.h>

#include "base/core/encoding/base64.h"
#include "base/core/encoding/percent.h"
#include "containers/model/backup/volume_backup.h"

namespace drivers {
namespace {

using core::Errc;
using core::HttpMethod;

std::string restored_setting_text(const ApiJson& value) {
  return value.is_string() ? value.get<std::string>() : value.dump();
}

ports::Task<core::Result<void>> compare_settings(AdminClient& client, RestoreStep& step) {
  CO_TRY(const ApiJson present, co_await client.get(step.target));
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
  const auto present = co_await client.get(step.target);
  if (!present && present.error().code != Errc::not_found) {
    co_return tl::unexpected(present.error());
  }
  const bool is_internal = step.body["internal"].get<bool>();
  if (present && present->value("internal", false) != is_internal) {
    co_return core::fail(
        Errc::conflict,
        fmt::format("the network is internal only in the {}, so nothing was changed. Remove the "
                    "cluster's network and its stacks, or select other stacks with --stack",
                    is_internal ? "backup" : "cluster"));
  }
  step.change = present ? "none" : "new";
  co_return core::Result<void>();
}

/// A dry run cannot show that a stack will join a network which an earlier step creates.
ports::Task<core::Result<void>> compare_joined_networks(AdminClient& client, RestoreStep& step) {
  for (const std::string& network : step.networks) {
    const auto present = co_await client.get("/v1/networks/" + core::percent_encode(network));
    if (present) continue;
    if (present.error().code != Errc::not_found) co_return tl::unexpected(present.error());
    step.change = "changed";
    step.difference += fmt::format("  the stack joins the cluster network {}\n", network);
  }
  co_return core::Result<void>();
}

ports::Task<core::Result<void>> compare_volumes(AdminClient& client, RestoreStep& step) {
  ApiJson request = step.body;
  request["dry_run"] = true;
  CO_TRY(const ApiJson response, co_await client.post(step.target, std::move(request)));
  step.change = json_field::text(response, "change");
  for (const ApiJson& volume : json_field::list(response, "added")) {
    step.difference += fmt::format("  {}: {}\n", json_field::text(volume, "name"),
                                   json_field::text(volume, "location"));
  }
  step.note =
      fmt::format("{}", fmt::join(response.value("warnings", container::Words()), "\nnote: "));
  co_return core::Result<void>();
}

/// Adds to the difference of a stack whether it will be stopped.
void describe_stops(const ApiJson& response, RestoreStep& step) {
  const container::Words missing = missing_volume_lines(response);
  if (!missing.empty()) {
    step.difference += "  the stack will be stopped, because volumes are missing:\n";
  } else if (step.body.contains("stopped")) {
    step.difference += "  the stack will be stopped, as it is in the backup\n";
  } else if (json_field::flag(response, "stopped")) {
    step.difference += "  the stack will be stopped\n";
    for (const std::string& warning : response.value("warnings", container::Words())) {
      step.difference += "    " + warning + "\n";
    }
  }
  for (const std::string& line : missing) step.difference += "    " + line + "\n";
  for (const std::string& service : step.body.value("stopped_services", container::Words())) {
    step.difference +=
        fmt::format("  service {} will be stopped, as it is in the backup\n", service);
  }
}

void describe_images(const ApiJson& response, RestoreStep& step) {
  for (const ApiJson& service : json_field::list(response, "services")) {
    for (const std::string& setting : service.value("settings", container::Words())) {
      if (!setting.starts_with("image")) continue;
      step.difference +=
          fmt::format("  service {} gets another image\n", json_field::text(service, "name"));
    }
  }
}

/// The text that the cluster has now; empty for a secret.
std::string present_text(const ApiJson& response) {
  if (response.contains("compose")) return response["compose"].get<std::string>();
  if (!response.contains("base64")) return "";
  return core::decode_base64(response["base64"].get<std::string>()).value_or("");
}

ports::Task<core::Result<void>> compare_content(AdminClient& client, ClusterRestorer::Diff diff,
                                                RestoreStep& step) {
  const auto present = co_await client.get(step.target);
  if (!present && present.error().code != Errc::not_found) {
    co_return tl::unexpected(present.error());
  }
  if (present) {  // A restore neither stops nor starts a stack that the cluster has.
    step.body.erase("stopped");
    step.body.erase("stopped_services");
  }
  ApiJson request = step.body;
  request["dry_run"] = true;
  if (request.contains("compose")) request.emplace("resolve_images", false);
  if (!step.volumes.rows.empty()) request["saved_volumes"] = volumes_object(step.volumes);
  CO_TRY(const ApiJson response,
         co_await client.change(HttpMethod::put, step.target, std::move(request)));
  step.change = response.value("change", "changed");
  if (step.change == "none") co_return co_await compare_joined_networks(client, step);
  if (step.change == "changed" && !step.text.empty()) {
    step.difference = diff(step.what, present_text(present.value_or(ApiJson())), step.text);
    describe_images(response, step);
    if (step.difference.empty()) {
      step.difference = "  the stack's variables, files or network modes differ\n";
    }
  }
  const bool has_defaults = json_field::flag(step.body, "compose_defaults");
  if (present && json_field::flag(*present, "compose_defaults") != has_defaults) {
    step.difference += fmt::format("  the compose defaults will be {}, as in the backup\n",
                                   has_defaults ? "on" : "off");
  }
  describe_stops(response, step);
  co_return core::Result<void>();
}

container::Words restored_lines(const RestoreStep& step, const ApiJson& response) {
  container::Words lines{step.what + " is restored"};
  if (step.kind != RestoreStep::Kind::stack) return lines;
  const container::Words missing = missing_volume_lines(response);
  if (!missing.empty()) {
    lines.front() += " but stopped, because volumes are missing:";
  } else if (json_field::flag(response, "stopped")) {
    lines.front() += fmt::format(" but stopped; start it with `clouduler stack start {}`",
                                 json_field::text(response, "name"));
  }
  for (const std::string& line : missing) lines.push_back("  " + line);
  for (const std::string& warning : response.value("warnings", container::Words())) {
    lines.push_back("  " + warning);
  }
  return lines;
}

ports::Task<core::Result<ApiJson>> set_network_enabled(AdminClient& client, bool is_enabled) {
  return client.change(HttpMethod::put, "/v1/settings/network", ApiJson{{"enabled", is_enabled}});
}

/// A network outlasts turning the cluster network off, but can be created only while that is on.
ports::Task<core::Result<ApiJson>> create_while_enabled(AdminClient& client,
                                                        const RestoreStep& step) {
  CO_TRY_VOID(co_await set_network_enabled(client, true));
  auto created = co_await client.change(HttpMethod::put, step.target, step.body);
  CO_TRY_VOID(co_await set_network_enabled(client, false));
  co_return created;
}

}  // namespace

ports::Task<core::Result<void>> ClusterRestorer::check_quorum() {
  CO_TRY(const ApiJson response, co_await client_.get("/v1/nodes"));
  for (const ApiJson& node : json_field::list(response, "nodes")) {
    if (node.value("leader", false)) co_return core::Result<void>();
  }
  co_return core::fail(Errc::unavailable,
                       "cannot restore because the cluster has no quorum. If a majority of the "
                       "voters is permanently lost, run `clouduler emergency` first");
}

ports::Task<core::Result<void>> ClusterRestorer::compare_step(RestoreStep& step) {
  if (step.kind == RestoreStep::Kind::settings) return compare_settings(client_, step);
  if (step.kind == RestoreStep::Kind::network) return compare_network(client_, step);
  if (step.kind == RestoreStep::Kind::volumes) return compare_volumes(client_, step);
  return compare_content(client_, diff_, step);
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

ports::Task<core::Result<ApiJson>> ClusterRestorer::send_step(const RestoreStep& step) {
  if (step.is_network_off) co_return co_await create_while_enabled(client_, step);
  if (step.kind == RestoreStep::Kind::volumes)
    co_return co_await client_.post(step.target, step.body);
  const bool makes_file = step.change == "new" && step.kind == RestoreStep::Kind::file;
  ApiJson body = step.body;
  auto done =
      co_await client_.change(makes_file ? HttpMethod::post : HttpMethod::put, step.target, body);
  if (done || done.error().code != Errc::invalid || !body.contains("range")) co_return done;
  // Other hosts may have routes in the saved range. The stacks work with any range.
  body.erase("range");
  body.erase("subnet_prefix");
  auto rest = co_await client_.change(HttpMethod::put, step.target, body);
  if (rest) notice_("warning: the cluster keeps its own address range: " + done.error().context);
  co_return rest;
}

ports::Task<core::Result<void>> ClusterRestorer::apply(const std::vector<RestoreStep>& steps) {
  for (const RestoreStep& step : steps) {
    if (step.change == "none") continue;
    const auto done = co_await send_step(step);
    if (!done) co_return core::fail(done.error(), step.what + ": " + done.error().context);
    for (const std::string& line : restored_lines(step, *done)) notice_(line);
  }
  co_return core::Result<void>();
}

}  // namespace drivers
