#include "containers/cli/compose/deployed_stack.h"

#include <algorithm>
#include <iterator>
#include <tuple>
#include <vector>

#include "containers/model/compose/compose.h"
#include "containers/model/spec/parts.h"

namespace app {
namespace {

using container::MountKind;

/// Service, target, kind, source and path.
using DataMount = std::tuple<std::string, std::string, MountKind, std::string, std::string>;

std::set<DataMount> data_mounts(const std::string& stack, const container::StackSpec& spec) {
  std::set<DataMount> mounts;
  for (const auto& [name, service] : spec.services) {
    for (const container::Mount& mount : service.mounts) {
      if (mount.kind == MountKind::file || mount.kind == MountKind::directory) continue;
      const bool is_named = mount.kind == MountKind::volume && spec.volumes.contains(mount.source);
      mounts.emplace(name, mount.target, mount.kind,
                     is_named ? volume_name(spec, stack, mount.source) : mount.source,
                     drive_path_of(mount));
    }
  }
  return mounts;
}

}  // namespace

std::set<std::string> files_named_in(const std::string& source) {
  std::set<std::string> names;
  container::compose::parse_compose(source, {}, [&names](const std::string& name) {
    names.insert(name);
    return container::compose::NearbyFile();
  });
  return names;
}

std::optional<bool> has_merged_override(const DeployedStack& stack, const std::string& name) {
  if (!stack.has_merged) return false;
  if (!stack.are_files_listed) return std::nullopt;
  if (stack.files.contains(name)) return true;
  const bool may_be_renamed = std::ranges::any_of(stack.files, [](const std::string& file) {
    return file.starts_with("compose.override.") || file.starts_with("docker-compose.override.");
  });
  return may_be_renamed ? std::nullopt : std::optional(false);
}

std::optional<std::string> find_volume_difference(const std::string& stack,
                                                  const container::StackSpec& one,
                                                  const container::StackSpec& other) {
  std::vector<DataMount> different;
  std::ranges::set_symmetric_difference(data_mounts(stack, one), data_mounts(stack, other),
                                        std::back_inserter(different));
  if (different.empty()) return std::nullopt;
  return std::get<0>(different.front());
}

}  // namespace app
