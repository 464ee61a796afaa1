#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <string>
#include <string_view>

#include "base/core/encoding/number.h"
#include "containers/model/compose/keys/keys.h"
#include "containers/model/compose/keys/volumes.h"
#include "containers/model/compose/limits.h"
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
  std::string tmpfs_options;
  std::string propagation;
  MountList list = MountList::volumes;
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
  mount.read_only = mount.read_only || found->second.read_only;
}

void read_source(const Place& place, const MountDraft& draft, Mount& mount) {
  const std::string& source = draft.source;
  if (source.empty()) {
    place.warn_for(
        AppliesTo::local_volumes,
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

void set_subpath(const Place& place, const MountDraft& draft, Mount& mount) {
  const Reading& reading = place.reading();
  const auto inside = normalised(draft.subpath);
  const bool is_named = reading.volumes.contains(draft.source) && draft.type == "volume";
  if (mount.kind == MountKind::drive && !reading.default_volumes.contains(draft.source)) {
    set_drive(place, mount.source, mount.path + "/" + draft.subpath, mount);
  } else if (!inside || (draft.subpath.starts_with('/') && mount.kind != MountKind::drive)) {
    place.refuse(
        fmt::format("subpath {} must be a relative path of at most {} bytes, without \"..\"",
                    shown(draft.subpath), kMostPath));
  } else if (!is_named || mount.kind == MountKind::file ||
             reading.volume_options.tmpfs_bytes.contains(draft.source)) {
    place.refuse(
        "`subpath` needs a named volume that is neither a tmpfs nor a relative path: mount the "
        "path itself");
  } else {
    mount.subpath = *inside;
  }
}

/// Only a directory of the node can have mounts below it.
void set_propagation(const Place& place, const MountDraft& draft, Mount& mount) {
  if (mount.kind == MountKind::bind) {
    mount.propagation = draft.propagation;
  } else if (draft.propagation.ends_with("slave")) {
    place.warn(fmt::format("`{}` is ignored: it applies only to an absolute path of the node",
                           draft.propagation));
  } else {
    place.refuse(fmt::format("`{}` needs an absolute path of the node as the mount's source",
                             draft.propagation));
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
    mount.tmpfs_options = draft.tmpfs_options;
  } else {
    read_source(place, draft, mount);
  }
  const bool is_seeded = mount.kind == MountKind::volume || mount.kind == MountKind::drive;
  mount.is_uncopied = draft.is_uncopied && is_seeded;
  // A directory in place of a missing socket or device would keep its owner from creating it.
  mount.creates_source = draft.creates_source && draft.source.starts_with('/') &&
                         mount.kind == MountKind::bind && !is_of_the_machine(mount.source);
  if (!draft.subpath.empty()) set_subpath(place, draft, mount);
  if (!draft.propagation.empty()) set_propagation(place, draft, mount);
  service.targets.push_back({draft.list, service.spec.mounts.size(), place});
  service.spec.mounts.push_back(std::move(mount));
}

void read_propagation(const Place& place, std::string_view text, MountDraft& draft) {
  if (text == "rslave" || text == "slave" || text == "rshared" || text == "shared") {
    draft.propagation = std::string(text);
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
    read_propagation(place, option, draft);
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
    {"propagation",
     [](const Place& at, MountDraft& to) { read_propagation(at, read_text(at), to); }},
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

/// Docker treats mode 0 as its default.
void read_tmpfs_mode(const Place& place, MountDraft& draft) {
  const std::uint32_t mode = read_mode(place, 07777);
  if (mode != 0) draft.tmpfs_options = fmt::format("mode={:o}", mode);
}

constexpr Key<MountDraft> kTmpfsKeys[] = {
    {"size", [](const Place& at, MountDraft& to) { to.tmpfs_bytes = read_size(at); }},
    {"mode", read_tmpfs_mode},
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

/// Whether Docker and the kernel accept the option for a tmpfs.
bool is_tmpfs_option(std::string_view option) {
  const std::size_t equals = option.find('=');
  const std::string_view name = option.substr(0, equals);
  if (equals == std::string_view::npos) {
    constexpr std::array<std::string_view, 22> kFlags{
        "defaults", "ro",         "rw",          "suid",         "nosuid",   "dev",
        "nodev",    "exec",       "noexec",      "sync",         "async",    "dirsync",
        "mand",     "nomand",     "atime",       "noatime",      "diratime", "nodiratime",
        "relatime", "norelatime", "strictatime", "nostrictatime"};
    return std::ranges::count(kFlags, name) > 0;
  }
  const std::string_view value = option.substr(equals + 1);
  if (name == "mode") return core::parse_number<std::uint32_t>(value, 8).value_or(010000) <= 07777;
  if (name == "uid" || name == "gid") return core::parse_number<std::uint32_t>(value).has_value();
  return !value.empty() &&
         (name == "size" || name == "nr_inodes" || name == "nr_blocks" || name == "mpol");
}

void read_tmpfs_options(const Place& place, std::string_view text, MountDraft& draft) {
  constexpr std::array<std::string_view, 6> kDefaults{"rw",    "noexec",    "nosuid",
                                                      "nodev", "mode=1777", "mode=01777"};
  std::vector<std::string_view> options;
  for (const std::string_view option : split(text, ',')) {
    if (option.starts_with("size=") && !option.ends_with('%')) {
      Node size = place.node();
      size.text = std::string(option.substr(5));
      draft.tmpfs_bytes = read_size(place.with(size));
    } else if (is_tmpfs_option(option)) {
      options.push_back(option);
    } else if (!option.empty()) {
      place.refuse(fmt::format(
          "invalid tmpfs option {}: use options such as size=64m, mode=0700, uid=1000 or exec",
          shown(option)));
    }
  }
  // Earlier releases accepted only the defaults, and their containers must stay as they are.
  const auto is_default = [&](std::string_view one) {
    return std::ranges::count(kDefaults, one) > 0;
  };
  if (std::ranges::all_of(options, is_default)) return;
  draft.tmpfs_options = fmt::format("{}", fmt::join(options, ","));
}

/// `/run` or `/run:size=64m,mode=0700`
void read_one_tmpfs(const Place& place, ServiceDraft& service) {
  const std::string text = read_text(place);
  if (place.kind() != Kind::text) return;
  const std::size_t colon = text.find(':');
  MountDraft draft;
  draft.type = "tmpfs";
  draft.list = MountList::tmpfs;
  draft.target = text.substr(0, colon);
  if (colon != std::string::npos) {
    read_tmpfs_options(place, std::string_view(text).substr(colon + 1), draft);
  }
  add_mount(place, draft, service);
}

}  // namespace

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
