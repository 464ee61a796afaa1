#include "containers/cli/restore.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "base/cli/client/client_flags.h"
#include "base/cli/tell.h"
#include "base/core/encoding/base64.h"
#include "containers/adapters/git/text_patch.h"
#include "containers/model/backup/network_backup.h"
#include "containers/model/compose/compose.h"
#include "containers/model/state/files.h"
#include "containers/service/api/deploy/deploy_options.h"
#include "containers/service/api/deploy_request.h"

namespace app {
namespace {

using container::FileKey;
using container::StackBackup;
using container::compose::NearbyFile;
using core::Errc;
using core::HttpMethod;

const std::string kSettings = "/v1/settings/";
const std::string kNetworkTarget = "/v1/networks/";

ApiJson stack_body(const StackBackup& stack) {
  ApiJson files = ApiJson::object();
  for (const auto& [path, file] : stack.inputs->files) {
    files[path] = drivers::file_json({file.content, file.is_executable});
  }
  container::Texts variables = stack.inputs->variables;
  auto settings = container::compose::decode_settings(variables);
  if (!settings.volumes) settings.volumes = "";  // Not the cluster's default.
  encode_settings(settings, variables);
  variables.try_emplace(container::compose::kProjectVariable);  // Unset, if it was unset.
  ApiJson body{{"compose", stack.source}, {"variables", variables}, {"files", std::move(files)}};
  body["cluster_network"] = stack.network.has_value();  // As it was, whatever the settings are.
  if (stack.network) body["ingress_ports"] = stack.network->ingress_ports;
  if (!stack.inputs->replicas.empty()) body["replicas"] = stack.inputs->replicas;
  return body;
}

std::string sent_images_note(const std::string& name, const StackBackup& stack) {
  if (container::compose::decode_settings(stack.inputs->variables).image_ids.empty()) return "";
  return fmt::format(
      "stack {0} uses built or sent images, which are not in the backup. If no node has them any "
      "more, its instances wait until you run `clouduler stack deploy {0}` in the project "
      "directory",
      name);
}

RestoreStep stack_step(const std::string& name, const StackBackup& stack) {
  return {.what = "stack " + name,
          .target = "/v1/stacks/" + escaped(name),
          .body = stack_body(stack),
          .text = stack.source,
          .networks = stack.network ? stack.network->joins : container::Words(),
          .note = sent_images_note(name, stack)};
}

RestoreStep network_settings_step(const container::NetworkSettings& settings) {
  RestoreStep step{.what = "settings of the network",
                   .target = kSettings + "network",
                   .body = network_settings_object(settings),
                   .text = {}};
  // The cluster that wrote the backup may still hold the address.
  step.floating_ip = step.body["floating_ip"].get<std::string>();
  step.body.erase("floating_ip");
  return step;
}

RestoreStep network_step(const std::string& name, const container::NetworkBackup& network) {
  return {.what = "network " + name,
          .target = kNetworkTarget + escaped(name),
          .body = {{"internal", network.is_internal}},
          .text = {}};
}

/// Orders stacks so that each one finds the cluster networks that it joins.
class StackOrder {
 public:
  StackOrder(const container::Backup& backup, const std::set<std::string>& selected,
             std::vector<RestoreStep>& steps)
      : backup_(backup),
        steps_(steps),
        is_network_off_(selected.empty() && backup.network && !backup.network->is_enabled) {
    for (const auto& [name, stack] : backup.stacks) {
      if (selected.empty() || selected.contains(name)) pending_.push_back(name);
    }
    // A port can become an ingress port only while no other stack publishes it in host mode.
    std::ranges::stable_sort(pending_, {}, [this](const std::string& name) {
      return std::pair(use_of(name).ingress_ports.empty(), !creates_shared(name));
    });
  }

  void add_network(const std::string& name) {
    if (!existing_.insert(name).second) return;
    steps_.push_back(network_step(name, backup_.networks.at(name)));
    steps_.back().is_network_off = is_network_off_;
  }

  /// A network that no earlier stack creates becomes a standalone network: its stack was removed or
  /// is not selected, or two stacks join each other's networks.
  void add_stacks() {
    while (!pending_.empty()) {
      auto next = std::ranges::find_if(pending_, [this](const auto& one) { return is_ready(one); });
      if (next == pending_.end()) {
        next =
            std::ranges::find_if(pending_, [this](const auto& one) { return creates_shared(one); });
      }
      const container::StackNetworkBackup& use = use_of(*next);
      for (const std::string& network : use.joins) add_network(network);
      existing_.insert(use.creates.begin(), use.creates.end());
      steps_.push_back(stack_step(*next, backup_.stacks.at(*next)));
      pending_.erase(next);
    }
  }

 private:
  const container::StackNetworkBackup& use_of(const std::string& stack) const {
    static const container::StackNetworkBackup kNone;
    const auto& use = backup_.stacks.at(stack).network;
    return use ? *use : kNone;
  }

  bool creates_shared(const std::string& stack) const {
    return std::ranges::any_of(use_of(stack).creates, [this](const std::string& network) {
      return backup_.networks.contains(network);
    });
  }

  bool is_ready(const std::string& stack) const {
    for (const std::string& network : use_of(stack).joins) {
      const auto creates_it = [&](const std::string& other) {
        return std::ranges::count(use_of(other).creates, network) > 0;
      };
      if (!existing_.contains(network) && std::ranges::any_of(pending_, creates_it)) return false;
    }
    return true;
  }

  const container::Backup& backup_;
  std::vector<RestoreStep>& steps_;
  const bool is_network_off_;
  container::Words pending_;
  std::set<std::string> existing_;
};

RestoreStep file_step(const FileKey& file, const std::string& text) {
  std::string coded;
  core::append_base64(text, coded);
  return {.what = text_of(file),
          .target = fmt::format("/v1/{}/{}", file.is_secret ? "secrets" : "configs", file.name),
          .body = {{"base64", std::move(coded)}},
          .text = file.is_secret ? "" : text};
}

/// What the cluster itself must have for the stack.
std::set<FileKey> files_used_by(const StackBackup& stack) {
  const auto read = [&](const std::string& path) -> core::Result<NearbyFile> {
    const auto found = stack.inputs->files.find(path);
    if (found == stack.inputs->files.end()) return core::fail(Errc::not_found, path);
    return NearbyFile{found->second.content, found->second.is_executable};
  };
  const auto parsed =
      container::compose::parse_compose(stack.source, stack.inputs->variables, read);
  std::set<FileKey> used;
  for (const auto& [name, service] : parsed.spec.services) {
    for (const container::FileUse& use : service.files) used.insert(kept_file(parsed.spec, use));
  }
  return used;
}

core::Result<void> check_stacks(const container::Backup& backup,
                                const std::set<std::string>& stacks) {
  for (const std::string& name : stacks) {
    if (!backup.stacks.contains(name)) {
      return core::fail(Errc::not_found, fmt::format("the backup has no stack '{}'", name));
    }
  }
  for (const auto& [name, stack] : backup.stacks) {
    if (stack.inputs || (!stacks.empty() && !stacks.contains(name))) continue;
    return core::fail(
        Errc::invalid,
        fmt::format("cannot restore stack {}: an earlier release deployed it and did not save its "
                    "variables and files. Deploy it manually from stacks/{}/compose.yaml in the "
                    "backup, and select the other stacks with --stack",
                    name, name));
  }
  return {};
}

// ---- what it would change ----------------------------------------------------------------------

std::string setting_text(const ApiJson& value) {
  return value.is_string() ? value.get<std::string>() : value.dump();
}

ports::Task<core::Result<void>> compare_settings(ApiClient& client, RestoreStep& step) {
  CO_TRY(const ApiJson present, co_await client.get(step.target));
  for (const auto& [name, value] : step.body.items()) {
    const std::string now = setting_text(present.value(name, ApiJson("-")));
    const std::string then = setting_text(value);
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

ports::Task<core::Result<void>> compare_network(ApiClient& client, RestoreStep& step) {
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
ports::Task<core::Result<void>> compare_joined_networks(ApiClient& client, RestoreStep& step) {
  for (const std::string& network : step.networks) {
    const auto present = co_await client.get(kNetworkTarget + escaped(network));
    if (present) continue;
    if (present.error().code != Errc::not_found) co_return tl::unexpected(present.error());
    step.change = "changed";
    step.difference += fmt::format("  the stack joins the cluster network {}\n", network);
  }
  co_return core::Result<void>();
}

/// The text that the cluster has now; empty: none that is told.
std::string present_text(const ApiJson& answer) {
  if (answer.contains("compose")) return answer["compose"].get<std::string>();
  if (!answer.contains("base64")) return "";
  return core::decode_base64(answer["base64"].get<std::string>()).value_or("");
}

ports::Task<core::Result<void>> compare_one(ApiClient& client, RestoreStep& step) {
  const auto present = co_await client.get(step.target);
  if (!present && present.error().code != Errc::not_found) {
    co_return tl::unexpected(present.error());
  }
  ApiJson question = step.body;
  question["dry_run"] = true;
  if (question.contains("compose")) question["resolve_images"] = false;
  CO_TRY(const ApiJson answer,
         co_await client.change(HttpMethod::put, step.target, std::move(question)));
  step.change = answer.value("change", "changed");
  if (step.change == "none") co_return co_await compare_joined_networks(client, step);
  if (step.change != "changed" || step.text.empty()) co_return core::Result<void>();
  step.difference = adapters::text_patch(step.what, present_text(*present), step.text);
  if (step.difference.empty())
    step.difference = "  the stack's variables, files or network modes differ\n";
  co_return core::Result<void>();
}

ports::Task<core::Result<void>> compare_step(ApiClient& client, RestoreStep& step) {
  if (step.target.starts_with(kSettings)) return compare_settings(client, step);
  if (step.target.starts_with(kNetworkTarget)) return compare_network(client, step);
  return compare_one(client, step);
}

ports::Task<core::Result<ApiJson>> set_network_enabled(ApiClient& client, bool is_enabled) {
  return client.change(HttpMethod::put, kSettings + "network", ApiJson{{"enabled", is_enabled}});
}

/// A network outlasts turning the cluster network off, but can be created only while that is on.
ports::Task<core::Result<ApiJson>> create_while_enabled(ApiClient& client,
                                                        const RestoreStep& step) {
  CO_TRY_VOID(co_await set_network_enabled(client, true));
  auto created = co_await client.change(HttpMethod::put, step.target, step.body);
  CO_TRY_VOID(co_await set_network_enabled(client, false));
  co_return created;
}

ports::Task<core::Result<ApiJson>> send_step(ApiClient& client, const RestoreStep& step) {
  if (step.is_network_off) co_return co_await create_while_enabled(client, step);
  const bool makes_file = step.change == "new" && step.body.contains("base64");
  ApiJson body = step.body;
  auto done =
      co_await client.change(makes_file ? HttpMethod::post : HttpMethod::put, step.target, body);
  if (done || done.error().code != Errc::invalid || !body.contains("range")) co_return done;
  // Other hosts may have routes in the saved range. The stacks work with any range.
  body.erase("range");
  body.erase("subnet_prefix");
  auto rest = co_await client.change(HttpMethod::put, step.target, body);
  if (rest) tell("warning: the cluster keeps its own address range: {}\n", done.error().context);
  co_return rest;
}

core::Error about(const RestoreStep& step, const core::Error& error) {
  return {error.code, step.what + ": " + error.context};
}

}  // namespace

core::Result<std::vector<RestoreStep>> restore_steps(const container::Backup& backup,
                                                     const std::set<std::string>& stacks) {
  TRY_VOID(check_stacks(backup, stacks));
  std::set<FileKey> wanted;
  for (const std::string& name : stacks) wanted.merge(files_used_by(backup.stacks.at(name)));
  const auto is_wanted = [&](const FileKey& file) {
    return stacks.empty() || wanted.contains(file);
  };

  std::vector<RestoreStep> steps;
  // First, so that a cluster whose format level has no network refuses before anything changes.
  if (stacks.empty() && backup.network) steps.push_back(network_settings_step(*backup.network));
  if (stacks.empty()) {
    steps.push_back({.what = "settings",
                     .target = kSettings + "failover",
                     .body = backup.failover,
                     .text = {}});
  }
  if (stacks.empty() && !backup.default_drive.empty()) {
    steps.push_back({.what = "settings of volumes",
                     .target = kSettings + "volumes",
                     .body = {{"default_drive", backup.default_drive}},
                     .text = {}});
  }
  for (const bool is_secret : {false, true}) {
    for (const auto& [name, text] : is_secret ? backup.secrets : backup.configs) {
      const FileKey file{is_secret, name};
      if (is_wanted(file)) steps.push_back(file_step(file, text));
    }
  }
  StackOrder order(backup, stacks, steps);
  for (const auto& [name, network] : backup.networks) {
    if (stacks.empty() && network.is_standalone) order.add_network(name);
  }
  order.add_stacks();
  return steps;
}

ports::Task<core::Result<void>> compare(ApiClient& client, std::vector<RestoreStep>& steps) {
  for (RestoreStep& step : steps) {
    auto comparing = compare_step(client, step);
    const auto compared = co_await std::move(comparing);
    if (!compared) co_return tl::unexpected(about(step, compared.error()));
  }
  co_return core::Result<void>();
}

std::string describe(const std::vector<RestoreStep>& steps) {
  std::string text;
  std::size_t same = 0;
  for (const RestoreStep& step : steps) {
    if (step.change == "none") {
      same += 1;
    } else {
      text += fmt::format("{}: {}\n{}", step.change, step.what, step.difference);
    }
  }
  if (same > 0) text += fmt::format("items that already match the backup: {}\n", same);
  for (const RestoreStep& step : steps) {
    if (!step.note.empty()) text += fmt::format("note: {}\n", step.note);
  }
  return text;
}

ApiJson steps_json(const std::vector<RestoreStep>& steps) {
  ApiJson list = ApiJson::array();
  for (const RestoreStep& step : steps) {
    list.push_back(
        ApiJson{{"what", step.what}, {"change", step.change}, {"difference", step.difference}});
    if (!step.note.empty()) list.back()["note"] = step.note;
  }
  return list;
}

bool changes_anything(const std::vector<RestoreStep>& steps) {
  return std::any_of(steps.begin(), steps.end(),
                     [](const RestoreStep& step) { return step.change != "none"; });
}

ports::Task<core::Result<void>> take(ApiClient& client, const std::vector<RestoreStep>& steps) {
  for (const RestoreStep& step : steps) {
    if (step.change == "none") continue;
    const auto done = co_await send_step(client, step);
    if (!done) co_return tl::unexpected(about(step, done.error()));
    tell("{} is restored\n", step.what);
    if (!step.body.contains("compose")) continue;
    for (const std::string& warning : done->value("warnings", container::Words())) {
      tell("  {}\n", warning);
    }
  }
  co_return core::Result<void>();
}

}  // namespace app
