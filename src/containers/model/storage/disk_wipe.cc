#include "containers/model/storage/disk_wipe.h"

#include <fmt/format.h>

#include "base/core/encoding/size_unit.h"
#include "containers/model/storage/disk_names.h"

namespace container {
namespace {

/// Only Ceph's own map is evidence. The row lacks the disk after `storage forget` too.
std::string why_not_released(const WipeFacts& facts) {
  const LabelledDisk& label = facts.label;
  if (label.fsid != facts.setup.fsid)
    return "this machine is not part of the Ceph cluster in its label";
  if (!facts.report) return "Ceph does not respond, so the disk may still be needed";
  if (const CephOsd* osd = find_osd(*facts.report, label.uuid))
    return fmt::format("it is still osd.{} in Ceph", osd->id);
  return "";
}

}  // namespace

std::string wipe_obstacle(const DeviceFacts& device) {
  if (!device.problem.empty()) return "it " + device.problem;
  // A label can survive the creation of a partition table or a file system.
  Words others = device.signatures;
  const bool has_label = std::erase(others, kOsdSignature) != 0;
  if (!others.empty()) {
    return fmt::format(
        "it holds other data ({}); see `clouduler storage status` and `lsblk -f` for the current "
        "names",
        fmt::join(others, ", "));
  }
  if (!has_label)
    return "it has no label of the storage, so it is blank or belongs to another program";
  if (device.user.empty()) return "";
  return fmt::format(
      "it is in use by {}; an OSD stops shortly after `clouduler storage remove` has finished",
      device.user);
}

core::Result<CephChange> plan_storage_wipe(const CephRow& row, const std::string& node,
                                           const WipeRequest& request, const WipeFacts& facts) {
  const LabelledDisk& label = facts.label;
  const auto refuse = [&](const std::string& why) {
    return core::fail(core::Errc::conflict,
                      fmt::format("cannot wipe {} of node {}: {}", request.device, node, why));
  };
  if (!facts.setup.obstacle.empty()) return refuse(facts.setup.obstacle);
  if (row.members.contains(node) && !label.uuid.empty()) {
    TRY_VOID(check_not_renamed(
        row.members.at(node), facts.report ? &*facts.report : nullptr, request.device, label.uuid,
        fmt::format("if you mean the device that has this name now, name it {}={}", node,
                    label.uuid)));
  }
  if (facts.device.path.empty()) {
    return refuse(request.device.starts_with('/')
                      ? "it does not exist; see `lsblk`"
                      : "no single block device there has a label with that UUID; name its path");
  }
  const CephOsd* osd = facts.report ? find_osd(*facts.report, label.uuid) : nullptr;
  if (osd != nullptr && row.exists()) {
    return refuse(fmt::format(
        "the storage still uses it as osd.{}; first run `clouduler storage remove` or `replace`",
        osd->id));
  }
  if (const std::string why = wipe_obstacle(facts.device); !why.empty()) return refuse(why);
  if (label.fsid.empty()) {
    return refuse(
        "its label is corrupt or incomplete, and names no Ceph cluster; if you are sure of the "
        "device, erase it with `blkdiscard --zeroout --force`");
  }
  if (!request.fsid.empty() && request.fsid != label.fsid) {
    return refuse(
        fmt::format("its label does not have the fsid '{:.80}'; check the device, and the fsid in "
                    "/etc/ceph/ceph.conf",
                    request.fsid));
  }
  CephChange change{.row = row};
  if (const std::string why = why_not_released(facts); !why.empty()) {
    if (request.fsid.empty()) {
      return refuse(
          fmt::format("{}; only if no data of the Ceph cluster {} is needed any more, pass that "
                      "fsid with --destroy-all-data",
                      why, label.fsid));
    }
    change.warnings.push_back(
        fmt::format("this destroys the disk's copy of all data in the Ceph cluster {}, even if it "
                    "is the last one",
                    label.fsid));
  }
  change.plan.push_back(fmt::format("node {}: wipe {} ({}), which has the {}OSD {}", node,
                                    describe(label), core::size_text(facts.device.bytes),
                                    change.warnings.empty() ? "removed " : "", label.uuid));
  return change;
}

}  // namespace container
