#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <string>
#include <string_view>

#include "containers/model/compose/keys/keys.h"
#include "containers/model/compose/keys/volumes.h"
#include "containers/model/compose/paths.h"
#include "containers/model/compose/service.h"
#include "containers/model/spec/parts.h"

namespace container::compose {
namespace {

/// What a service's volume says, in its short or its long form.
struct MountDraft {
  std::string type;  // Of the long form.
  std::string source;
  std::string target;
  std::string subpath;
  bool read_only = false;
  bool is_uncopied = false;
  bool creates_source = false;
  std::uint64_t tmpfs_bytes = 0;
};

/// `shared/path/in/drive`
void read_drive(const Place& place, std::string_view text, Mount& mount) {
  const std::size_t slash = text.find('/');
  set_drive(place, text.substr(0, slash),
            slash == std::string_view::npos ? std::string_view() : text.substr(slash + 1), mount);
}

void read_named(const Place& place, const std::string& name, Mount& mount) {
  const auto& volumes = place.reading().volumes;
  const auto found = volumes.find(name);
  if (found == volumes.end()) {
    place.refuse(
        fmt::format("volume {} is not defined under the top-level `volumes` key; to mount a file "
                    "from the compose file's directory, start its path with ./",
                    shown(name)));
    return;
  }
  mount.kind = found->second.kind;
  mount.source = found->second.source;
  mount.path = found->second.path;
  mount.tmpfs_bytes = found->second.tmpfs_bytes;
  mount.read_only = mount.read_only || found->second.read_only;
}

void read_source(const Place& place, const MountDraft& draft, Mount& mount) {
  const std::string& source = draft.source;
  if (source.empty()) {
    place.warn(
        "an anonymous volume pins the instance to its node: name the volume, or use a drive");
  } else if (source.starts_with("drive:")) {
    read_drive(place, std::string_view(source).substr(6), mount);
  } else if (source.front() == '.' || source.front() == '~' ||
             (draft.type == "bind" && source.front() != '/')) {
    set_relative_bind(place, source, mount);
  } else if (source.front() == '/') {
    set_bind(place, source, mount);
  } else {
    read_named(place, source, mount);
  }
}

void add_mount(const Place& place, const MountDraft& draft, ServiceDraft& service) {
  const auto target = normalised(draft.target);
  if (!draft.target.starts_with('/') || !target || target->empty()) {
    place.refuse(fmt::format("{} must be an absolute path in the container", shown(draft.target)));
    return;
  }
  Mount mount;
  mount.target = "/" + *target;
  mount.read_only = draft.read_only;
  if (draft.type == "tmpfs") {
    mount.kind = MountKind::tmpfs;
    mount.tmpfs_bytes = draft.tmpfs_bytes;
  } else {
    read_source(place, draft, mount);
  }
  const bool is_seeded = mount.kind == MountKind::volume || mount.kind == MountKind::drive;
  mount.is_uncopied = draft.is_uncopied && is_seeded;
  // A directory in place of a missing socket or device would keep its owner from creating it.
  mount.creates_source = draft.creates_source && draft.source.starts_with('/') &&
                         mount.kind == MountKind::bind && !is_of_the_machine(mount.source);
  if (!draft.subpath.empty()) {
    if (mount.kind == MountKind::drive) {
      set_drive(place, mount.source, mount.path + "/" + draft.subpath, mount);
    } else {
      place.refuse("`subpath` is supported only for volumes on a drive");
    }
  }
  take_target(place, mount.target, service);
  service.spec.mounts.push_back(std::move(mount));
  service.mount_places.push_back(place);
}

/// What Docker mounts into a node's folder later is not passed on.
void read_propagation(const Place& place, std::string_view text) {
  if (text == "rslave" || text == "slave") {
    place.warn(fmt::format(
        "`{}` is ignored: the container does not see mounts that the node adds later", text));
  } else if (text != "rprivate" && text != "private") {
    place.refuse(fmt::format("mount option or propagation mode {} is not supported", shown(text)));
  }
}

constexpr std::string_view kNoLabels = "files are not relabelled for SELinux";

void read_option(const Place& place, std::string_view option, MountDraft& draft) {
  constexpr std::array<std::string_view, 4> kHarmless{"rw", "cached", "delegated", "consistent"};
  if (option == "ro") {
    draft.read_only = true;
  } else if (option == "nocopy") {
    draft.is_uncopied = true;
  } else if (option == "z" || option == "Z") {
    place.warn(fmt::format("`{}` is ignored: {}", option, kNoLabels));
  } else if (std::find(kHarmless.begin(), kHarmless.end(), option) == kHarmless.end()) {
    read_propagation(place, option);
  }
}

std::vector<std::string_view> split(std::string_view text, char separator) {
  std::vector<std::string_view> parts;
  for (;;) {
    const std::size_t end = text.find(separator);
    parts.push_back(text.substr(0, end));
    if (end == std::string_view::npos) return parts;
    text.remove_prefix(end + 1);
  }
}

/// TARGET, SOURCE:TARGET or SOURCE:TARGET:OPTIONS, where a source may be `drive:NAME/PATH`.
void read_short_mount(const Place& place, ServiceDraft& service) {
  const std::string text = read_text(place);
  if (place.kind() != Kind::text) return;
  std::vector<std::string_view> parts = split(text, ':');
  MountDraft draft;
  draft.creates_source = true;
  // `drive:/data` is a volume that somebody called drive.
  if (parts.size() > 2 && parts[0] == "drive" && !parts[1].starts_with('/')) {
    draft.source = fmt::format("drive:{}", parts[1]);
    parts.erase(parts.begin(), parts.begin() + 2);
  } else if (parts.size() > 1) {
    draft.source = std::string(parts[0]);
    parts.erase(parts.begin());
  }
  if (parts.size() > 2 || parts[0].empty() || (draft.source.empty() && text.front() == ':')) {
    place.refuse(fmt::format("{} must be SOURCE:TARGET or SOURCE:TARGET:ro", shown(text)));
    return;
  }
  draft.target = std::string(parts[0]);
  if (parts.size() == 2) {
    for (const std::string_view option : split(parts[1], ',')) read_option(place, option, draft);
  }
  add_mount(place, draft, service);
}

constexpr Key<MountDraft> kBindKeys[] = {
    {"propagation", [](const Place& at, MountDraft&) { read_propagation(at, read_text(at)); }},
    {"create_host_path",
     [](const Place& at, MountDraft& to) { to.creates_source = read_truth(at); }},
    {"selinux", nullptr, Severity::warning, kNoLabels},
    {"recursive", nullptr, Severity::error, ""},
};

constexpr Key<MountDraft> kVolumeMountKeys[] = {
    {"nocopy", [](const Place& at, MountDraft& to) { to.is_uncopied = read_truth(at); }},
    {"subpath", [](const Place& at, MountDraft& to) { to.subpath = read_text(at); }},
    {"labels", nullptr, Severity::warning, ""},
};

constexpr Key<MountDraft> kTmpfsKeys[] = {
    {"size", [](const Place& at, MountDraft& to) { to.tmpfs_bytes = read_size(at); }},
    {"mode", nullptr, Severity::error, "a tmpfs always has mode 1777"},
};

constexpr Key<MountDraft> kLongKeys[] = {
    {"type", [](const Place& at, MountDraft& to) { to.type = read_text(at); }},
    {"source", [](const Place& at, MountDraft& to) { to.source = read_text(at); }},
    {"target", [](const Place& at, MountDraft& to) { to.target = read_text(at); }},
    {"read_only", [](const Place& at, MountDraft& to) { to.read_only = read_truth(at); }},
    {"consistency", [](const Place& at, MountDraft&) { read_text(at); }},
    {"bind", [](const Place& at, MountDraft& to) { read_map(at, kBindKeys, to); }},
    {"volume", [](const Place& at, MountDraft& to) { read_map(at, kVolumeMountKeys, to); }},
    {"tmpfs", [](const Place& at, MountDraft& to) { read_map(at, kTmpfsKeys, to); }},
    {"image", nullptr, Severity::error, ""},
};

void read_long(const Place& place, ServiceDraft& service) {
  MountDraft draft;
  read_map(place, kLongKeys, draft);
  if (draft.type != "bind" && draft.type != "volume" && draft.type != "tmpfs") {
    place.refuse(
        fmt::format("the mount type must be volume, bind or tmpfs, not {}", shown(draft.type)));
  } else if (draft.type == "bind" && draft.source.empty()) {
    place.refuse("a bind mount needs a `source`");
  } else if (draft.type == "volume" &&
             (draft.source.starts_with('/') || draft.source.starts_with('.'))) {
    place.refuse(
        fmt::format("source {} is a path, so the mount type must be bind", shown(draft.source)));
  } else {
    add_mount(place, draft, service);
  }
}

/// `/run` or `/run:size=64m,mode=1777`
void read_one_tmpfs(const Place& place, ServiceDraft& service) {
  const std::string text = read_text(place);
  if (place.kind() != Kind::text) return;
  const std::size_t colon = text.find(':');
  MountDraft draft;
  draft.type = "tmpfs";
  draft.target = text.substr(0, colon);
  if (colon != std::string::npos) {
    for (const std::string_view option : split(std::string_view(text).substr(colon + 1), ',')) {
      const bool is_default = option == "rw" || option == "noexec" || option == "nosuid" ||
                              option == "nodev" || option == "mode=1777" || option == "mode=01777";
      if (option.starts_with("size=")) {
        Node size = place.node();
        size.text = std::string(option.substr(5));
        draft.tmpfs_bytes = read_size(place.with(size));
      } else if (!is_default) {
        place.refuse(fmt::format("tmpfs option {} is not supported", shown(option)));
      }
    }
  }
  add_mount(place, draft, service);
}

}  // namespace

void take_target(const Place& place, const std::string& target, ServiceDraft& service) {
  const auto [found, is_new] = service.targets.emplace(target, place.node().at.line);
  if (is_new) return;
  place.refuse(fmt::format("mount target {} is already used on line {}", target, found->second));
}

void read_mounts(const Place& place, ServiceDraft& service) {
  if (place.kind() != Kind::list) place.refuse("must be a list, with a dash before each volume");
  for (const Place& item : place.items()) {
    if (item.kind() == Kind::map) {
      read_long(item, service);
    } else {
      read_short_mount(item, service);
    }
  }
}

void read_tmpfs(const Place& place, ServiceDraft& service) {
  if (place.kind() == Kind::text) {
    read_one_tmpfs(place, service);
    return;
  }
  if (place.kind() != Kind::list) place.refuse("must be a path or a list of paths");
  for (const Place& item : place.items()) read_one_tmpfs(item, service);
}

}  // namespace container::compose
