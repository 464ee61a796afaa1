#include "containers/model/compose/keys/volumes.h"

#include <fmt/format.h>

#include <set>
#include <sstream>
#include <string>
#include <utility>

#include "base/core/encoding/ascii.h"
#include "containers/model/compose/compose.h"
#include "containers/model/compose/keys/keys.h"
#include "containers/model/compose/limits.h"
#include "containers/model/compose/paths.h"
#include "containers/model/compose/project/project_paths.h"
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

std::string option_of(const Texts& options, const std::string& name) {
  const auto found = options.find(name);
  return found == options.end() ? "" : found->second;
}

/// The comma-separated mount options in `o`.
std::set<std::string> mount_options_of(const Texts& options) {
  std::set<std::string> words;
  std::istringstream list(option_of(options, "o"));
  for (std::string word; std::getline(list, word, ',');) words.emplace(core::trimmed(word));
  return words;
}

/// Options with which Docker's own driver mounts a folder of the node. The kernel ignores `type`.
bool is_bind(const Texts& options) {
  const std::set<std::string> words = mount_options_of(options);
  return (words.contains("bind") || words.contains("rbind")) && options.contains("device");
}

void warn_of_mount_options(const Place& place, std::set<std::string> words) {
  for (const char* harmless : {"", "rw", "defaults"}) words.erase(harmless);
  if (words.empty()) return;
  place.warn(fmt::format("the mount options {} in driver_opts are ignored",
                         shown(fmt::format("{}", fmt::join(words, ",")))));
}

void read_bind_volume(const Place& place, const Texts& options, Mount& mount) {
  const std::string& device = options.at("device");
  if (device.starts_with('/')) {
    set_bind(place, device, mount);
  } else {
    set_relative_bind(place, device, mount);
  }
  std::set<std::string> words = mount_options_of(options);
  mount.read_only = words.erase("ro") > 0;
  words.erase("bind");
  words.erase("rbind");
  warn_of_mount_options(place, std::move(words));
}

/// The size in the options of a tmpfs; 0: Docker's default.
std::uint64_t read_tmpfs_size(const Place& place, const Texts& options) {
  std::uint64_t bytes = 0;
  for (const std::string& word : mount_options_of(options)) {
    if (!word.starts_with("size=") || word.ends_with('%')) continue;
    Node size = place.node();
    size.kind = Kind::text;
    size.text = word.substr(word.find('=') + 1);
    bytes = read_size(place.with(size));
  }
  return bytes;
}

/// A volume whose driver and options go to Docker.
void read_driver_volume(const Place& place, VolumeDraft draft) {
  Reading& reading = place.reading();
  VolumeSpec& spec = reading.stack.volumes[place.key()] = draft.spec;
  spec.driver = draft.driver.empty() ? "local" : draft.driver;
  if (spec.driver == "local" && option_of(draft.options, "type") == "tmpfs") {
    reading.volume_options.tmpfs_bytes[place.key()] = read_tmpfs_size(place, draft.options);
    if (std::exchange(spec.is_external, false)) {
      place.find("external")
          ->say_of_key(Severity::warning, "this key is ignored: driver_opts define a tmpfs");
    }
  } else if (spec.is_external) {
    place.say_of_key(Severity::error,
                     "an external volume already has its driver: remove `external`, or `driver` "
                     "and `driver_opts`");
  }
  reading.volume_options.by_volume[place.key()] = std::move(draft.options);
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
  const bool is_local = draft.driver.empty() || draft.driver == "local";
  if (draft.driver == "clouduler") {
    read_clouduler(place, draft, mount);
  } else if (is_local && is_bind(draft.options)) {
    read_bind_volume(place, draft.options, mount);
  } else if (!is_local || !draft.options.empty()) {
    read_driver_volume(place, std::move(draft));
  } else if (draft == VolumeDraft()) {
    set_stack_volume(place, place.key(), mount);
    place.reading().default_volumes.insert(place.key());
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

void set_relative_bind(const Place& place, std::string_view source, Mount& mount) {
  mount.kind = MountKind::file;
  mount.source = project_path("", source);
  if (source.size() > kMostPath) {
    place.refuse(fmt::format("path {} is longer than {} bytes", shown(source), kMostPath));
  } else if (source.starts_with('~') && !leaves_project(mount.source)) {
    place.refuse(fmt::format(
        "{} names the home directory of a user: use ~/PATH or an absolute path", shown(source)));
  }
}

void set_stack_volume(const Place& place, const std::string& key, Mount& mount) {
  const std::optional<std::string>& folder = place.reading().settings.volumes;
  if (!folder || folder->empty()) {
    mount.kind = MountKind::volume;
    mount.source = key;
    place.reading().stack.volumes.try_emplace(key);
    return;
  }
  const std::string path = *folder + "/" + key;
  set_drive(place, path.substr(0, path.find('/')), path.substr(path.find('/') + 1), mount);
  place.reading().deferred.default_paths.insert({mount.source, mount.path});
}

void read_volumes(const Place& place) {
  if (!check_map(place)) return;
  for (const Place& volume : place.items()) read_volume(volume);
}

}  // namespace container::compose
