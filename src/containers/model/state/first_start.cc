#include "containers/model/state/first_start.h"

#include <fmt/format.h>

#include <algorithm>

#include "containers/model/spec/parts.h"
#include "containers/model/state/features.h"

namespace container {
namespace {

/// Whether the deployed stack expects `path` to exist.
bool expects_path(const State& state, const std::string& stack, const std::string& path) {
  const auto row = state.stacks.find(stack);
  if (row == state.stacks.end()) return false;
  return std::ranges::any_of(row->second.spec.services, [&path](const auto& service) {
    return std::ranges::any_of(service.second.mounts, [&path](const Mount& mount) {
      return mount.kind == MountKind::bind && mount.source == path && !mount.creates_source;
    });
  });
}

}  // namespace

std::vector<std::string> restrict_first_start_options(const State& state, const std::string& stack,
                                                      StackSpec& spec) {
  std::vector<std::string> warnings;
  for (auto& [name, service] : spec.services) {
    for (Mount& mount : service.mounts) {
      if (mount.creates_source && expects_path(state, stack, mount.source)) {
        mount.creates_source = false;
      }
      const bool is_nocopy = mount.kind == MountKind::drive && mount.is_uncopied;
      const bool is_supported = state.cluster.supports(feature::kInstanceVolumes);
      if (is_supported || (!is_nocopy && !mount.creates_source)) continue;
      warnings.push_back(fmt::format(
          "warning: service {}: {} until you run `clouduler node finalize-upgrade`", name,
          is_nocopy ? fmt::format("nocopy has no effect on {}", mount.target)
                    : fmt::format("a missing {} is not created", mount.source)));
      drop_first_start_options(mount);
    }
  }
  return warnings;
}

bool may_create_source(const InstanceRow& row, const ServiceSpec& service, const Mount& mount) {
  // An instance that is tied to its node moves only on a command that gives up its data.
  return mount.creates_source && (!row.has_moved || (is_tied(service) && !mount.read_only));
}

}  // namespace container
