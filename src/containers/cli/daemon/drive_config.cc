#include "containers/cli/daemon/drive_config.h"

#include "containers/model/compose/keys/keys.h"
#include "containers/model/state/names.h"

namespace app {
namespace {

namespace yaml = container::compose;
using adapters::CephClientKind;
using adapters::CephOptions;

std::string read_ceph_name(const yaml::Place& place) {
  std::string name = yaml::read_text_or_number(place);
  if (!container::is_node_name(name)) {
    place.refuse(yaml::shown(name) +
                 " must have at most 63 letters, digits, '-', '_' and '.', and "
                 "start with a letter or digit");
  }
  return name;
}

void read_ceph_user(const yaml::Place& place, CephOptions& into) {
  constexpr std::string_view kPrefix = "client.";
  into.user = read_ceph_name(place);
  if (into.user.starts_with(kPrefix)) {
    place.refuse(yaml::shown(into.user) + " must be written without the prefix `client.`");
  }
}

std::string read_ceph_file(const yaml::Place& place) {
  std::string path = read_config_path(place);
  if (path.find_first_of(",;= \t") != std::string::npos) {
    place.refuse(yaml::shown(path) +
                 " must not contain a space, ',', ';' or '=', which Ceph reads as separators");
  }
  return path;
}

void read_ceph_directory(const yaml::Place& place, CephOptions& into) {
  into.directory = read_config_path(place);
  if (!into.directory.starts_with('/')) {
    place.refuse(yaml::shown(into.directory) +
                 " must be an absolute path in CephFS, such as /apps");
  }
}

void read_ceph_client(const yaml::Place& place, CephOptions& into) {
  const std::string text = yaml::read_text(place);
  if (text == "kernel") {
    into.client = CephClientKind::kernel;
  } else if (text == "fuse") {
    into.client = CephClientKind::fuse;
  } else if (text != "auto") {
    place.refuse(yaml::shown(text) + " must be auto, kernel or fuse");
  }
}

constexpr yaml::Key<CephOptions> kCephKeys[] = {
    {"config",
     [](const yaml::Place& place, CephOptions& into) { into.config = read_ceph_file(place); }},
    {"user", read_ceph_user},
    {"keyring",
     [](const yaml::Place& place, CephOptions& into) { into.keyring = read_ceph_file(place); }},
    {"filesystem",
     [](const yaml::Place& place, CephOptions& into) { into.filesystem = read_ceph_name(place); }},
    {"directory", read_ceph_directory},
    {"client", read_ceph_client},
};

void check_drive_type(const yaml::Place& place, DriveConfig&) {
  const std::string text = yaml::read_text(place);
  if (text == "cephfs") return;
  place.refuse(yaml::shown(text) +
               " must be cephfs; omit the type for a drive that you mount yourself");
}

void read_ceph_section(const yaml::Place& place, DriveConfig& into) {
  if (!into.ceph) return place.refuse("these settings need `type: cephfs`");
  yaml::read_map(place, kCephKeys, *into.ceph);
}

void read_replicated(const yaml::Place& place, DriveConfig& into) {
  into.is_replicated = read_truth(place);
  if (into.ceph && !into.is_replicated)
    place.refuse("a cephfs drive is always replicated; remove this key");
}

void read_fence_command(const yaml::Place& place, DriveConfig& into) {
  into.fence_command = read_config_command(place);
}

constexpr yaml::Key<DriveConfig> kDriveKeys[] = {
    {"path",
     [](const yaml::Place& place, DriveConfig& into) { into.path = read_config_path(place); }},
    {"replicated", read_replicated},
    {"fence_command", read_fence_command},
    {"type", check_drive_type},
    {"ceph", read_ceph_section},
};

}  // namespace

container::Words read_config_command(const yaml::Place& place) {
  container::Words command = yaml::read_words(place);
  if (command.empty() || !command[0].starts_with('/')) {
    place.refuse("must be a list with the absolute path of a program, followed by its arguments");
  }
  return command;
}

std::map<std::string, DriveConfig> read_drive_configs(const yaml::Place& place) {
  std::map<std::string, DriveConfig> drives;
  if (!yaml::check_map(place)) return drives;
  for (const yaml::Place& drive : place.items()) {
    if (!container::is_node_name(drive.key())) {
      drive.refuse("a drive name may contain only letters, digits, '-', '_' and '.'");
    }
    DriveConfig& config = drives[drive.key()];
    if (drive.find("type")) config = {"/mnt/clouduler/" + drive.key(), true, {}, CephOptions()};
    yaml::read_map(drive, kDriveKeys, config);
    if (config.path.empty()) {
      drive.refuse("a drive needs a path, which is its mount point on this machine");
    }
    if (!config.fence_command.empty() && !config.is_replicated) {
      drive.refuse(
          "fence_command applies only to replicated drives; remove it or set `replicated: true`");
    }
  }
  return drives;
}

}  // namespace app
