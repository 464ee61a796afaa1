#include "containers/service/restore/restore_plan.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "base/core/encoding/base64.h"
#include "base/core/encoding/duration.h"
#include "base/core/encoding/percent.h"
#include "containers/model/api/network.h"
#include "containers/model/api/settings.h"
#include "containers/model/backup/network_backup.h"
#include "containers/model/backup/volume_backup.h"
#include "containers/model/compose/compose.h"
#include "containers/model/https/certificates.h"
#include "containers/model/https/https_messages.h"
#include "containers/model/state/files.h"
#include "containers/service/api/deploy_request.h"

namespace drivers {
namespace {

using container::FileKey;
using container::StackBackup;
using container::compose::NearbyFile;
using core::Errc;

api::Deploy stack_request(const StackBackup& stack) {
  container::Texts variables = stack.inputs->variables;
  auto settings = container::compose::decode_settings(variables);
  if (!settings.volumes) settings.volumes = "";  // Not the cluster's default.
  encode_settings(settings, variables);
  variables.try_emplace(container::compose::kProjectVariable);  // Unset, if it was unset.
  api::Deploy request{
      .compose = stack.source,
      .cluster_network = stack.network.has_value(),  // As it was, whatever the settings are.
      .replicas = stack.inputs->replicas,
      .follows_sources = stack.state.follows_sources,
      .compose_defaults = stack.state.has_compose_defaults,
      .failover_defaults = stack.state.has_failover_defaults,
      .force = true,  // The nodes may not have joined yet.
      .images = stack.images,
      .pull = true,  // An image that was sent after the backup does not stay.
      .stopped = stack.state.is_stopped,
      .stop_if_volumes_missing = true};
  request.variables.insert(variables.begin(), variables.end());
  for (const auto& [path, file] : stack.inputs->files) {
    request.files[path] = deploy_file({file.content, file.is_executable});
  }
  if (stack.network) request.ingress_ports = stack.network->ingress_ports;
  if (!stack.state.stopped_services.empty())
    request.stopped_services = stack.state.stopped_services;
  return request;
}

container::Texts failover_body(container::Texts settings) {
  const bool is_explicit = settings.erase(container::kExplicitGraceKey) > 0;
  const std::string default_grace =
      core::duration_text(container::FailoverSettings().stop_grace_ms);
  if (!is_explicit && settings.contains("stop_grace") && settings["stop_grace"] == default_grace) {
    settings["stop_grace"] = container::kDefaultGraceText;
  }
  return settings;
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
  return {.kind = RestoreStep::Kind::stack,
          .what = "stack " + name,
          .target = "/v1/stacks/" + core::percent_encode(name),
          .deploy = stack_request(stack),
          .text = stack.source,
          .networks = stack.network ? stack.network->joins : container::Words(),
          .note = sent_images_note(name, stack)};
}

RestoreStep network_settings_step(const container::NetworkSettings& settings) {
  RestoreStep step{.what = "settings of the network",
                   .target = "/v1/settings/network",
                   .body = network_settings_object(settings)};
  // The cluster that wrote the backup may still hold the address.
  step.floating_ip = step.body["floating_ip"].get<std::string>();
  step.body.erase("floating_ip");
  return step;
}

RestoreStep network_step(const std::string& name, const container::NetworkBackup& network) {
  return {.kind = RestoreStep::Kind::network,
          .what = "network " + name,
          .target = "/v1/networks/" + core::percent_encode(name),
          .body = core::json_of(api::NewNetwork{.internal = network.is_internal})};
}

RestoreStep volumes_step(const container::VolumeTable& volumes) {
  return {.kind = RestoreStep::Kind::volumes,
          .what = "the record of volumes",
          .target = "/v1/volumes",
          .volumes = volumes};
}

RestoreStep volume_backups_step(const container::Backup& backup) {
  RestoreStep step{.what = "settings of volume backups",
                   .target = "/v1/settings/volume_backups",
                   .body = backup.volume_backups};
  step.body["restored_from"] = core::text_of(backup.stamp.cluster);
  return step;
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
      steps_.back().volumes = volumes_of_stacks(backup_.volumes, {*next});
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
  return {.kind = RestoreStep::Kind::file,
          .what = text_of(file),
          .target = fmt::format("/v1/{}/{}", file.is_secret ? "secrets" : "configs", file.name),
          .body = core::json_of(api::FileContent{.base64 = core::to_base64(text)}),
          .text = file.is_secret ? "" : text,
          .keeps_present =
              file.is_secret && (file.name == container::kAcmeAccountSecret ||
                                 file.name.starts_with(container::kOrderedCertificatePrefix))};
}

/// The configs and secrets that the stack uses, and the certificates that may serve its domains.
std::set<FileKey> files_used_by(const StackBackup& stack, const container::Texts& secrets) {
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
    for (const container::DomainRoute& route : service.domains) {
      used.insert({true, container::ordered_certificate_secret(route.domain)});
    }
    if (service.domains.empty()) continue;
    for (const auto& [secret, text] : secrets) {
      if (secret.starts_with(container::kOwnCertificatePrefix)) used.insert({true, secret});
    }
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

}  // namespace

core::Result<std::vector<RestoreStep>> restore_steps(const container::Backup& backup,
                                                     const std::set<std::string>& stacks) {
  TRY_VOID(check_stacks(backup, stacks));
  std::set<FileKey> wanted;
  for (const std::string& name : stacks)
    wanted.merge(files_used_by(backup.stacks.at(name), backup.secrets));
  const auto is_wanted = [&](const FileKey& file) {
    return stacks.empty() || wanted.contains(file);
  };

  std::vector<RestoreStep> steps;
  // First, so that a cluster whose format level has no network refuses before anything changes.
  if (stacks.empty() && backup.network) steps.push_back(network_settings_step(*backup.network));
  if (stacks.empty()) {
    steps.push_back({.what = "settings",
                     .target = "/v1/settings/failover",
                     .body = failover_body(backup.failover)});
  }
  if (stacks.empty() && !backup.default_drive.empty()) {
    steps.push_back({.what = "settings of volumes",
                     .target = "/v1/settings/volumes",
                     .body = {{"default_drive", backup.default_drive}}});
  }
  for (const bool is_secret : {false, true}) {
    for (const auto& [name, text] : is_secret ? backup.secrets : backup.configs) {
      const FileKey file{is_secret, name};
      if (is_wanted(file)) steps.push_back(file_step(file, text));
    }
  }
  const container::VolumeTable volumes =
      stacks.empty() ? backup.volumes : volumes_of_stacks(backup.volumes, stacks);
  if (!volumes.rows.empty()) steps.push_back(volumes_step(volumes));
  // After the volumes, whose backups are paused from the moment that the cluster has their rows.
  if (stacks.empty() && !backup.volume_backups.empty()) {
    steps.push_back(volume_backups_step(backup));
  }
  StackOrder order(backup, stacks, steps);
  for (const auto& [name, network] : backup.networks) {
    if (stacks.empty() && network.is_standalone) order.add_network(name);
  }
  order.add_stacks();
  // After the certificates, so that none is ordered, and last, because its ports may be taken.
  if (stacks.empty() && backup.https) {
    steps.push_back({.what = "settings of HTTPS",
                     .target = "/v1/settings/https",
                     .body = core::json_of(https_message(*backup.https))});
  }
  return steps;
}

container::Words missing_volume_lines(const api::DeployResult& response) {
  if (!response.outcomes || response.stopped != true) return {};
  container::Words lines;
  std::string flags;
  for (const api::VolumeOutcome& volume : response.outcomes->volumes) {
    if (volume.action != "missing") continue;
    lines.push_back(volume.name + ": " + volume.text);
    flags += " --new-volume " + volume.name;
  }
  if (lines.empty()) return {};
  lines.push_back(fmt::format(
      "To restore the data, run `clouduler volume restore --all` or, for each volume, `clouduler "
      "volume import NAME -i FILE`, and then `clouduler stack start {}`",
      response.name));
  lines.push_back(
      fmt::format("To start with empty volumes instead, run `clouduler stack start {}{}`",
                  response.name, flags));
  return lines;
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

}  // namespace drivers
