#include "containers/model/compose/keys/volumes_from.h"

#include <fmt/format.h>

#include <algorithm>
#include <ranges>
#include <set>
#include <string_view>
#include <utility>

#include "containers/model/compose/limits.h"
#include "containers/model/spec/parts.h"

namespace container::compose {
namespace {

class VolumesFromExpander {
 public:
  explicit VolumesFromExpander(std::map<std::string, ReadService>& services)
      : services_(services) {}

  void run() {
    std::set<std::string> pending;
    for (const auto& [name, service] : services_) {
      if (!service.draft.volumes_from.empty()) pending.insert(name);
    }
    for (std::size_t depth = 0; depth < kMaxVolumesFromDepth && !pending.empty(); ++depth) {
      const std::set<std::string> before = pending;
      const auto waits = [&before](const VolumesFrom& one) { return before.contains(one.service); };
      for (const std::string& name : before) {
        ServiceDraft& draft = services_.at(name).draft;
        if (std::ranges::any_of(draft.volumes_from, waits)) continue;
        expand(draft);
        pending.erase(name);
      }
    }
    if (pending.empty()) return;
    services_.at(*pending.begin())
        .draft.volumes_from.front()
        .place.refuse(fmt::format("`volumes_from` forms a cycle, or a chain of more than {} steps",
                                  kMaxVolumesFromDepth));
  }

 private:
  /// As in Docker, the service's own mounts win, and then those of the later entry.
  void expand(ServiceDraft& draft) {
    std::set<std::string> taken;
    for (const Mount& mount : draft.spec.mounts) taken.insert(mount.target);
    for (const FileUse& use : draft.spec.files) taken.insert(use.target);
    for (const VolumesFrom& from : std::views::reverse(draft.volumes_from)) {
      const auto source = services_.find(from.service);
      if (source == services_.end()) continue;  // Reported as a missing dependency.
      copy_mounts(from, source->second.draft.spec, taken, draft);
    }
  }

  void copy_mounts(const VolumesFrom& from, ServiceSpec& source, std::set<std::string>& taken,
                   ServiceDraft& draft) {
    copied_ += source.mounts.size();
    if (copied_ > kMaxMountsFrom) {
      from.place.refuse(
          fmt::format("`volumes_from` can copy at most {} mounts in a stack", kMaxMountsFrom));
      return;
    }
    bool has_volumes = false;
    for (Mount& mount : source.mounts) {
      if (mount.kind == MountKind::tmpfs) continue;
      has_volumes = true;
      if (!taken.insert(mount.target).second) continue;
      if (mount.kind == MountKind::volume && mount.source.empty()) {
        mount.source = shared_volume_key(source.name, mount.target);
        from.place.reading().stack.volumes.try_emplace(mount.source);
      }
      Mount& copy = draft.spec.mounts.emplace_back(mount);
      copy.read_only = copy.read_only || from.read_only;
      // Only the image of the volume's own service fills it.
      copy.is_uncopied = copy.kind == MountKind::volume || copy.kind == MountKind::drive;
      draft.mount_places.push_back(from.place);
    }
    if (has_volumes) {
      from.place.warn(fmt::format(
          "only the `volumes` of service {} are shared: to share a VOLUME of its image, list that "
          "path there too",
          source.name));
    } else {
      from.place.refuse(fmt::format(
          "service {} has no `volumes`, and the VOLUME paths of its image are unknown here: list "
          "them under its `volumes`, such as `- /data`",
          source.name));
    }
  }

  std::map<std::string, ReadService>& services_;
  std::size_t copied_ = 0;
};

}  // namespace

/// SERVICE or container:NAME, followed by `:ro` or `:rw`.
void read_volumes_from(const Place& place, ServiceDraft& draft) {
  if (place.kind() != Kind::list) place.refuse("must be a list, with a dash before each service");
  for (const Place& item : place.items()) {
    std::string name = read_text(item);
    const bool read_only = name.ends_with(":ro");
    if (read_only || name.ends_with(":rw")) name.resize(name.rfind(':'));
    constexpr std::string_view kContainer = "container:";
    const Texts& containers = place.reading().container_services;
    if (name.starts_with(kContainer) && containers.contains(name.substr(kContainer.size()))) {
      name = containers.at(name.substr(kContainer.size()));
    }
    if (name.empty() || name.find(':') != std::string::npos) {
      item.refuse(fmt::format(
          "{} must be SERVICE, SERVICE:ro or SERVICE:rw; mount the volumes of a container outside "
          "this file as external volumes",
          shown(item.node().text)));
      continue;
    }
    draft.links.emplace(name, item);  // An implied dependency.
    draft.volumes_from.push_back({std::move(name), read_only, item});
  }
}

void expand_volumes_from(std::map<std::string, ReadService>& services) {
  VolumesFromExpander(services).run();
}

}  // namespace container::compose
