#include "containers/model/volumes/plan/default_storage.h"

#include <fmt/format.h>

#include <algorithm>

#include "containers/model/spec/groups.h"
#include "containers/model/spec/short_list.h"
#include "containers/model/spec/way_out.h"
#include "containers/model/volumes/volume_table.h"

namespace container {
namespace {

constexpr std::size_t kMaxNotedVolumes = 5;

bool has_default_location(const VolumeRequest& request, const WantedVolume& volume) {
  if (volume.is_of_instance() || volume.is_external || volume.with_driver != nullptr) return false;
  const Storage& declared = volume.declared.front();
  return !volume.key.empty() &&
         (declared.drive.empty() || request.default_paths.contains(declared));
}

/// Why the volumes of each service stay off the drive; the other services are absent.
Texts local_services(const VolumeRequest& request, const std::vector<WantedVolume>& wanted) {
  Texts reasons;
  for (const WantedVolume& volume : wanted) {
    if (!has_default_location(request, volume)) continue;
    for (const std::string& name : volume.writers) {
      const ServiceSpec& writer = request.spec.services.at(name);
      const std::string way = writer.is_global ? "is global" : way_out(writer);
      if (way.empty() || writer.may_share_writers || reasons.contains(name)) continue;
      const std::string reason = fmt::format("service {} {}{}", name, way,
                                             writer.is_global ? "" : ", so fencing cannot stop it");
      for (const auto& member : group_of(request.spec, name).services) {
        reasons.emplace(member.first, reason);
      }
    }
  }
  return reasons;
}

void prefer_storage(WantedVolume& volume, const Storage& storage) {
  if (volume.declared.front() == storage) return;
  std::erase(volume.declared, storage);
  std::erase(volume.elsewhere, storage);
  volume.elsewhere.push_back(volume.declared.front());
  volume.declared.insert(volume.declared.begin(), storage);
}

}  // namespace

Words choose_default_storage(const State& state, const VolumeRequest& request,
                             std::vector<WantedVolume>& wanted) {
  const std::string& folder = request.spec.behavior().instance_folder;
  if (request.folder.empty() || folder.empty()) return {};
  const Texts reasons = local_services(request, wanted);
  std::map<std::string, Words> kept_local;  // By reason.
  for (WantedVolume& volume : wanted) {
    if (!has_default_location(request, volume)) continue;
    const auto is_local = [&reasons](const std::string& name) { return reasons.contains(name); };
    const auto local = std::ranges::find_if(volume.writers, is_local);
    const std::string docker_name = request.stack + "_" + volume.key;
    const bool is_docker = volume.declared.front().drive.empty();
    if (local != volume.writers.end()) {
      if (!is_docker) prefer_storage(volume, {"", docker_name});
      if (copies_of(state.volumes, volume.name).empty()) {
        kept_local[reasons.at(*local)].push_back(volume.name);
      }
    } else if (is_docker) {
      // A volume with a `name` can be another stack's, or replace one with the same key.
      const bool is_named = volume.declared.front().path != docker_name;
      const std::string path =
          folder + "/" + (is_named ? "named." + volume.declared.front().path : volume.key);
      prefer_storage(volume, {path.substr(0, path.find('/')), path.substr(path.find('/') + 1)});
    }
  }
  Words notes;
  for (const auto& [reason, names] : kept_local) {
    notes.push_back(
        fmt::format("note: {}. These new volumes are therefore local, and do not fail over: {}",
                    reason, short_list(names, kMaxNotedVolumes)));
  }
  return notes;
}

}  // namespace container
