#include "containers/model/storage/disk_names.h"

#include <fmt/format.h>

#include "containers/model/storage/ceph_health.h"

namespace container {
namespace {

bool had_name(const CephDisk& disk, const std::string& name) {
  return name == disk.device || name == disk.path;
}

/// Recommends no single disk, because the operator may know a disk by any of its earlier names.
std::string disk_choices(const CephMember& member, const CephReport& report,
                         const HostSurvey* survey) {
  Words disks;
  for (const CephDisk& disk : member.disks) {
    disks.push_back(fmt::format("{} is {}", describe(report, disk, survey),
                                is_up(report, disk) ? "up" : "down"));
  }
  return fmt::format("name the disk by its OSD: {}", fmt::join(disks, ", "));
}

}  // namespace

bool is_stable_name(const std::string& path) {
  if (!path.starts_with("/dev/")) return true;
  return path.rfind('/') > 4 && !path.starts_with("/dev/block/") &&
         !path.starts_with("/dev/disk/by-path/") && !path.starts_with("/dev/disk/by-diskseq/");
}

std::string disk_name(const CephReport* report, const CephDisk& disk) {
  const CephOsd* osd = report == nullptr ? nullptr : find_osd(*report, disk.uuid);
  if (osd != nullptr) return fmt::format("osd.{}", osd->id);
  if (is_stable_name(disk.path) || disk.phase == CephPhase::adding) return disk.path;
  return "the OSD " + disk.uuid;
}

std::string describe(const LabelledDisk& disk) {
  return disk.name + (disk.serial.empty() ? "" : ", serial number " + disk.serial);
}

std::string describe(const CephReport& report, const CephDisk& disk, const HostSurvey* survey) {
  std::string name = disk_name(&report, disk);
  if (survey == nullptr || !survey->inventory || !survey->inventory->disks.contains(disk.uuid))
    return name;
  return fmt::format("{} ({})", name, describe(survey->inventory->disks.at(disk.uuid)));
}

core::Result<void> check_not_renamed(const CephMember& member, const CephReport* report,
                                     const std::string& name, const std::string& uuid,
                                     const std::string& remedy) {
  for (const CephDisk& earlier : member.disks) {
    if (earlier.uuid == uuid || !had_name(earlier, name)) continue;
    const CephOsd* osd = report == nullptr ? nullptr : find_osd(*report, uuid);
    return core::fail(core::Errc::conflict,
                      fmt::format("{} is now {}, but it was {} when that disk was set up; {}", name,
                                  osd ? fmt::format("osd.{}", osd->id) : "the OSD " + uuid,
                                  disk_name(report, earlier), remedy));
  }
  return {};
}

core::Result<CephDisk*> select_disk(CephMember& member, const CephReport& report,
                                    const std::string& node, const std::string& name,
                                    const HostSurvey* survey) {
  const std::string choices = disk_choices(member, report, survey);
  const auto refuse = [&choices](core::Errc code, const std::string& why) {
    return core::fail(code, fmt::format("{}; {}", why, choices));
  };
  const bool is_resolved = survey != nullptr && survey->devices.contains(name);
  const std::string label = is_resolved ? survey->devices.at(name).osd_uuid : "";
  const auto labelled = std::ranges::find(member.disks, label, &CephDisk::uuid);
  if (labelled != member.disks.end()) {
    TRY_VOID(check_not_renamed(member, &report, name, label, choices));
    return &*labelled;
  }
  std::vector<CephDisk*> found;
  for (CephDisk& disk : member.disks) {
    const bool has_osd = find_osd(report, disk.uuid) != nullptr;
    const bool is_obvious = name.empty() && disk.phase != CephPhase::removing &&
                            (member.disks.size() == 1 || !is_up(report, disk));
    if (had_name(disk, name) && has_osd && disk.phase != CephPhase::adding &&
        (!is_stable_name(name) || (is_resolved && is_up(report, disk)))) {
      return refuse(
          core::Errc::conflict,
          fmt::format("{} of node {} was {} at setup, but {}", name, node, disk_name(&report, disk),
                      is_resolved ? "does not have its label now"
                                  : "the node does not respond, so the name cannot be checked"));
    }
    if (is_obvious || had_name(disk, name) || name == disk_name(&report, disk))
      found.push_back(&disk);
  }
  if (found.size() == 1) return found.front();
  if (name.empty())
    return refuse(core::Errc::conflict,
                  fmt::format("node {} has several disks, so --old is needed", node));
  if (found.empty())
    return refuse(core::Errc::not_found, fmt::format("node {} has no disk '{}'", node, name));
  return refuse(core::Errc::conflict, fmt::format("node {} has several disks '{}'", node, name));
}

}  // namespace container
