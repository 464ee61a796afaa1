#include "containers/service/api/deploy/request_inputs.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "base/core/encoding/base64.h"
#include "base/core/encoding/codec.h"
#include "containers/model/compose/compose.h"
#include "containers/model/compose/limits.h"
#include "containers/model/compose/project/project_paths.h"

namespace drivers {
namespace {

using container::compose::kVolumesVariable;
using container::compose::NearbyFile;
using core::Errc;
using core::fail;

core::Result<void> add_request_inputs(const api::Deploy& asked, PlainInputs& inputs) {
  for (const auto& [name, value] : asked.variables) {
    if (value) {
      inputs.variables[name] = *value;
    } else if (asked.keep_inputs) {
      inputs.variables.erase(name);
    } else {
      return fail(Errc::invalid, fmt::format("the variable '{}' must be a string", name));
    }
  }
  for (const auto& [path, file] : asked.files) {
    auto content = core::decode_base64(file.base64);
    if (!content) {
      return fail(Errc::invalid, fmt::format("the file '{}' must be {{\"base64\": ...}}", path));
    }
    inputs.files[path] = {.content = std::move(*content), .is_executable = file.executable};
  }
  return {};
}

/// Refuses a path below another file, because no directory or backup could hold both.
core::Result<void> check_paths(const std::map<std::string, NearbyFile>& files) {
  for (const auto& [path, file] : files) {
    for (std::size_t slash = path.find('/'); slash != std::string::npos;
         slash = path.find('/', slash + 1)) {
      const std::string above = path.substr(0, slash);
      if (!files.contains(above)) continue;
      return fail(Errc::invalid, fmt::format("'{}' and '{}' cannot both be files", above, path));
    }
  }
  return {};
}

/// The default location of the stack's named volumes; empty for Docker volumes. An existing stack
/// keeps its location, even if the cluster's setting has changed.
core::Result<std::string> volumes_folder(const container::State& state, const std::string& stack,
                                         const container::SecretBox& secrets) {
  if (const auto row = state.stacks.find(stack); row != state.stacks.end()) {
    const auto& inputs = row->second.inputs;
    if (!inputs || !inputs->variables.contains(kVolumesVariable)) return "";
    return secrets.open(container::place_of_variable(stack, kVolumesVariable),
                        inputs->variables.at(kVolumesVariable));
  }
  return state.default_drive.empty() ? "" : state.default_drive + "/" + stack;
}

/// The client may have looked for the stack on a node that had not applied its deploy yet.
core::Result<void> check_default_merge(const std::string& stack, const container::StackRow& row) {
  const container::Texts& variables = row.inputs ? row.inputs->variables : row.variables;
  if (container::compose::settings_in_use(variables).has_override_files) return {};
  return fail(Errc::conflict,
              fmt::format("stack {} already exists, and its latest deploy merged no override file; "
                          "repeat the deploy, or name the files with -c",
                          stack));
}

bool mounts_public_file(const container::StackSpec& spec, const std::string& name) {
  return std::ranges::any_of(spec.services, [&name](const auto& service) {
    return std::ranges::any_of(service.second.mounts, [&name](const container::Mount& mount) {
      return mount.kind == container::MountKind::file && mount.source == name;
    });
  });
}

/// A file that the stack already mounts stays readable for all users, because its containers may
/// run as a user who is not the file's owner.
void restrict_file_modes(const container::State& state, const std::string& stack,
                         RequestInputs& inputs) {
  const bool is_supported = state.cluster.supports(container::feature::kUploadStore);
  const auto row = state.stacks.find(stack);
  for (auto& [name, file] : inputs.plain.files) {
    const auto source = container::compose::read_upload_name(name);
    if (!source.is_mode || file.content.empty()) continue;
    const std::string mounted = container::compose::file_upload_name(source.path);
    if (!is_supported) {
      inputs.warnings.push_back(fmt::format(
          "warning: {} is a private file, but all users in the container can read it and the git "
          "backup has it unencrypted; use `secrets`, or run `clouduler node finalize-upgrade` and "
          "rename the file",
          source.path));
    } else if (row != state.stacks.end() && mounts_public_file(row->second.spec, mounted)) {
      file.content.clear();
      inputs.warnings.push_back(
          fmt::format("warning: {} is a private file, but all users in the container can read it, "
                      "as in the stack's earlier deploys; to keep its mode and owner, rename it",
                      source.path));
    }
  }
  if (is_supported) return;
  std::erase_if(inputs.plain.files, [](const auto& file) {
    return container::compose::read_upload_name(file.first).is_mode;
  });
}

}  // namespace

core::Result<RequestInputs> read_request_inputs(const container::State& state,
                                                const std::string& stack, const api::Deploy& asked,
                                                const container::SecretBox& secrets) {
  RequestInputs inputs;
  const auto row = state.stacks.find(stack);
  const bool exists = row != state.stacks.end();
  if (asked.merged_by_default && exists) TRY_VOID(check_default_merge(stack, row->second));
  if (asked.keep_inputs && exists) {
    TRY(inputs.plain, stored_inputs(stack, row->second, secrets));
    inputs.kept = inputs.plain;
  }
  container::Texts& variables = inputs.plain.variables;
  TRY_VOID(add_request_inputs(asked, inputs.plain));
  TRY_VOID(check_paths(inputs.plain.files));
  restrict_file_modes(state, stack, inputs);
  for (const auto& [name, file] : inputs.plain.files) {
    if (!container::compose::read_upload_name(name).is_streamed) continue;
    TRY_VOID(state.cluster.require(container::feature::kVolumeRows.named("a large bind source")));
  }

  inputs.settings = container::compose::decode_settings(variables);
  std::optional<std::string>& location = inputs.settings.volumes;
  inputs.is_new = !exists && !location;
  TRY(const std::string folder, volumes_folder(state, stack, secrets));
  if (!location) location = folder;
  if (exists && location->empty() && !folder.empty()) {
    location = folder;
    inputs.warnings.push_back(fmt::format(
        "warning: the empty value of {} is ignored, and the named volumes stay in {}; to use "
        "Docker volumes instead, run `clouduler {}`",
        kVolumesVariable, folder,
        state.cluster.supports(container::feature::kVolumeRows) ? "volume move"
                                                                : "stack rm " + stack));
  }
  if (location->empty()) location.reset();
  encode_settings(inputs.settings, variables);
  return inputs;
}

core::Result<void> check_upload_size(const container::State& state,
                                     const container::StackSpec& spec) {
  if (state.cluster.supports(container::feature::kLargeUploads)) return {};
  std::size_t bytes = 0;
  for (const auto& [name, service] : spec.services) {
    for (const container::Mount& mount : service.mounts) {
      if (!mount.upload) continue;
      const bool is_private_file =
          mount.kind == container::MountKind::directory && mount.upload->entries.size() == 1;
      if (!is_private_file) bytes += core::encoded(*mount.upload).size();
    }
  }
  if (bytes <= container::compose::kMaxUploadBytes) return {};
  return state.cluster.require(container::feature::kLargeUploads);
}

}  // namespace drivers
