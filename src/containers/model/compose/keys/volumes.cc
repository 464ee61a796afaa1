#include "containers/model/compose/keys/volumes.h"

#include <fmt/format.h>

#include <string>

#include "containers/model/compose/compose.h"
#include "containers/model/compose/keys/keys.h"
#include "containers/model/compose/paths.h"
#include "containers/model/state/names.h"

namespace container::compose {
namespace {

struct VolumeDraft {
  VolumeSpec spec;
  std::string driver;
  Texts options;
  bool operator==(const VolumeDraft&) const = default;
};

void read_external(const Place& place, VolumeDraft& draft) {
  draft.spec.is_external = place.kind() == Kind::map || read_truth(place);
  if (const auto name = place.find("name")) draft.spec.name = read_text(*name);
}

constexpr Key<VolumeDraft> kVolumeKeys[] = {
    {"name", [](const Place& at, VolumeDraft& to) { to.spec.name = read_text(at); }},
    {"driver", [](const Place& at, VolumeDraft& to) { to.driver = read_text(at); }},
    {"driver_opts", [](const Place& at, VolumeDraft& to) { to.options = read_labels(at); }},
    {"external", read_external},
    {"labels", nullptr, Severity::warning, ""},
};

/// Options with which Docker's own driver mounts a folder of the node.
bool is_bind(const Texts& options) {
  const auto is = [&](const char* name, std::string_view value) {
    const auto found = options.find(name);
    return found != options.end() && found->second == value;
  };
  const auto device = options.find("device");
  return options.size() == 3 && is("type", "none") && (is("o", "bind") || is("o", "rbind")) &&
         device != options.end() && device->second.starts_with('/');
}

void read_clouduler(const Place& place, const VolumeDraft& draft, Mount& mount) {
  std::string drive;
  std::string path;
  for (const auto& [name, value] : draft.options) {
    if (name == "drive") {
      drive = value;
    } else if (name == "path") {
      path = value;
    } else {
      place.refuse(fmt::format(
          "unknown option {} in driver_opts: the clouduler driver accepts only drive and path",
          shown(name)));
    }
  }
  set_drive(place, drive, path, mount);
}

void read_volume(const Place& place) {
  VolumeDraft draft;
  if (place.kind() != Kind::null) read_map(place, kVolumeKeys, draft);
  // Variables that nobody set: to Docker they are as good as none.
  std::erase_if(draft.options, [](const auto& option) { return option.second.empty(); });
  Mount mount;
  mount.source = place.key();
  const std::string* const folder = place.reading().find_variable(kVolumesVariable);
  if (draft.driver == "clouduler") {
    read_clouduler(place, draft, mount);
  } else if (!draft.driver.empty() && draft.driver != "local") {
    place.refuse(
        fmt::format("volume driver {} is not supported: use local, or clouduler for a drive",
                    shown(draft.driver)));
  } else if (is_bind(draft.options)) {
    set_bind(place, draft.options.at("device"), mount);
  } else if (!draft.options.empty()) {
    // Others may write to what lies on a network, and only drives are guarded against that.
    place.refuse(
        "these driver_opts are not supported: configure shared storage as a drive on the nodes, "
        "and mount that drive");
  } else if (folder != nullptr && !folder->empty() && draft == VolumeDraft()) {
    const std::string path = *folder + "/" + place.key();
    set_drive(place, path.substr(0, path.find('/')), path.substr(path.find('/') + 1), mount);
  } else {
    if (draft.spec.is_external && draft.spec.name.empty()) draft.spec.name = place.key();
    place.reading().stack.volumes[place.key()] = draft.spec;
  }
  place.reading().volumes[place.key()] = std::move(mount);
}

}  // namespace

void set_drive(const Place& place, std::string_view drive, std::string_view path, Mount& mount) {
  if (!is_node_name(drive)) {  // The names that a node's own file may give to its drives.
    place.refuse(fmt::format("{} is not a valid drive name", shown(drive)));
  }
  const auto inside = normalised(path);
  if (!inside) {
    place.refuse(
        fmt::format("path {} must not contain \"..\" or be longer than 4096 bytes", shown(path)));
  }
  mount.kind = MountKind::drive;
  mount.source = std::string(drive);
  mount.path = inside.value_or("");
}

void set_bind(const Place& place, std::string_view source, Mount& mount) {
  const auto path = normalised(source);
  if (!path)
    place.refuse(
        fmt::format("path {} must not contain \"..\" or be longer than 4096 bytes", shown(source)));
  mount.kind = MountKind::bind;
  mount.source = "/" + path.value_or("");
}

void read_volumes(const Place& place) {
  if (!check_map(place)) return;
  for (const Place& volume : place.items()) read_volume(volume);
}

}  // namespace container::compose
