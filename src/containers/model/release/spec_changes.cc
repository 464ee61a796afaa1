#include "containers/model/release/spec_changes.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include "containers/model/compose/project/project_paths.h"
#include "containers/model/secret/environment.h"
#include "containers/model/spec/service_fields.h"
#include "containers/model/spec/short_list.h"
#include "containers/model/uploads/upload_refs.h"

namespace container {
namespace {

// Keeps a line readable when a whole env_file is replaced.
constexpr std::size_t kMaxListedNames = 20;

template <class Value>
bool differs_at(const std::map<std::string, Value>& before,
                const std::map<std::string, Value>& after, const std::string& key) {
  const auto old = before.find(key);
  const auto now = after.find(key);
  if (old == before.end() || now == after.end()) {
    return (old == before.end()) != (now == after.end());
  }
  return old->second != now->second;
}

/// The keys that were added, removed or changed, separated by commas.
template <class Value>
std::string changed_keys(const std::map<std::string, Value>& before,
                         const std::map<std::string, Value>& after) {
  std::set<std::string> keys;
  for (const auto* side : {&before, &after}) {
    for (const auto& [key, value] : *side) {
      if (differs_at(before, after, key)) keys.insert(key);
    }
  }
  return short_list(Words(keys.begin(), keys.end()), kMaxListedNames);
}

/// Empty if the image is the same.
std::string image_change(const ServiceSpec& before, const ServiceSpec& after) {
  if (before.image != after.image) {
    return fmt::format("image ({} -> {})", before.image, after.image);
  }
  if (before.image_id != after.image_id) return "image (new image ID)";
  if (before.digest != after.digest) return "image (new digest)";
  return before.image_revision == after.image_revision ? "" : "image (new local image)";
}

/// Empty if the environment is the same.
std::string environment_change(const SecretBox& secrets, const std::string& stack,
                               const ServiceSpec& before, const ServiceSpec& after) {
  if (before.environment == after.environment &&
      before.sealed_environment == after.sealed_environment) {
    return "";
  }
  const auto old = environment_of(secrets, stack, before);
  const auto now = environment_of(secrets, stack, after);
  if (!old || !now) return "environment";
  if (*old != *now) return fmt::format("environment ({})", changed_keys(*old, *now));
  const bool were_encrypted = before.environment.empty() && after.environment.empty();
  return were_encrypted ? "environment (encrypted with another key)" : "";
}

/// Adds the stack's networks, configs and secrets that the service uses and that differ.
void add_changed_parts(const StackSpec& before, const StackSpec& after, const ServiceSpec& service,
                       Words& settings) {
  std::set<std::string> parts;
  for (const NetworkUse& use : service.networks) {
    if (differs_at(before.networks, after.networks, use.network)) {
      parts.insert("network " + use.network);
    }
  }
  for (const FileUse& use : service.files) {
    const bool differs = use.is_secret ? differs_at(before.secrets, after.secrets, use.source)
                                       : differs_at(before.configs, after.configs, use.source);
    if (differs) parts.insert((use.is_secret ? "secret " : "config ") + use.source);
  }
  for (const Mount& mount : service.mounts) {
    if (mount.kind == MountKind::volume &&
        differs_at(before.volumes, after.volumes, mount.source)) {
      parts.insert("volume " + mount.source);
    }
  }
  settings.insert(settings.end(), parts.begin(), parts.end());
}

/// Names the inputs that hold the mode of a config's or a secret's file after that file.
template <class File>
std::map<std::string, File> by_shown_name(const std::map<std::string, File>& files) {
  std::map<std::string, File> shown;
  for (const auto& [name, file] : files) {
    const compose::UploadName upload = compose::read_upload_name(name);
    shown.emplace(upload.is_config_mode ? "the mode of " + upload.path : name, file);
  }
  return shown;
}

void add_input_changes(const StackVersion& before, const StackVersion& after, Words& lines) {
  if (!before.inputs || !after.inputs) return;
  const std::string variables = changed_keys(before.inputs->variables, after.inputs->variables);
  if (!variables.empty()) lines.push_back("variables: " + variables);
  const std::string files =
      changed_keys(by_shown_name(before.inputs->files), by_shown_name(after.inputs->files));
  if (!files.empty()) lines.push_back("files: " + files);
}

}  // namespace

Words changed_settings(const SecretBox& secrets, const std::string& stack, const StackSpec& before,
                       const StackSpec& after, const std::string& service) {
  ServiceSpec old = before.services.at(service);
  ServiceSpec now = after.services.at(service);
  match_upload_forms(old, now);
  Words settings{image_change(old, now), environment_change(secrets, stack, old, now)};
  std::erase(settings, std::string());
  zip_service_fields(old, now, [&](const ServiceField& field, const auto& was, const auto& is) {
    if (!field.setting.empty() && was != is) settings.emplace_back(field.setting);
  });
  settings.erase(std::unique(settings.begin(), settings.end()), settings.end());
  add_changed_parts(before, after, now, settings);
  return settings;
}

Words version_changes(const SecretBox& secrets, const std::string& stack,
                      const StackVersion& before, const StackVersion& after) {
  Words lines;
  for (const auto& [name, service] : after.spec.services) {
    const auto old = before.spec.services.find(name);
    if (old == before.spec.services.end()) {
      lines.push_back(name + ": created");
      continue;
    }
    Words settings = changed_settings(secrets, stack, before.spec, after.spec, name);
    if (!service.is_global && old->second.replicas != service.replicas) {
      settings.push_back(
          fmt::format("replicas ({} -> {})", old->second.replicas, service.replicas));
    }
    if (!settings.empty()) lines.push_back(fmt::format("{}: {}", name, fmt::join(settings, ", ")));
  }
  for (const auto& [name, service] : before.spec.services) {
    if (!after.spec.services.contains(name)) lines.push_back(name + ": removed");
  }
  if (before.spec.has_compose_defaults != after.spec.has_compose_defaults) {
    lines.push_back(
        fmt::format("compose defaults: {}", after.spec.has_compose_defaults ? "on" : "off"));
  }
  if (before.spec.has_failover_defaults() != after.spec.has_failover_defaults()) {
    lines.push_back(
        fmt::format("failover defaults: {}", after.spec.has_failover_defaults() ? "on" : "off"));
  }
  if (uploads_of(before.spec, before.inputs).empty() ==
      uploads_of(after.spec, after.inputs).empty()) {
    add_input_changes(before, after, lines);
  } else {
    add_input_changes(with_upload_refs(stack, before, secrets),
                      with_upload_refs(stack, after, secrets), lines);
  }
  if (lines.empty() && before.source != after.source) {
    lines.emplace_back("compose file: no effect on services");
  }
  return lines;
}

}  // namespace container
