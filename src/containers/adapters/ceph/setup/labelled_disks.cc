#include "containers/adapters/ceph/setup/labelled_disks.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <unistd.h>

#include <filesystem>

#include "base/adapters/files/whole_file.h"
#include "containers/adapters/ceph/setup/ceph_files.h"
#include "containers/adapters/ceph/setup/device_facts.h"
#include "containers/adapters/ceph/setup/osd_label.h"

namespace adapters {
namespace {

using container::LabelledDisk;

/// udev has it for every kind of disk, and for a partition that of its disk.
std::string serial_number_of(dev_t number) {
  const std::string file = fmt::format("/run/udev/data/b{}:{}", major(number), minor(number));
  const std::string text = read_file(file).value_or(std::nullopt).value_or("");
  for (const std::string_view key : {"E:ID_SCSI_SERIAL=", "E:ID_SERIAL_SHORT=", "E:ID_SERIAL="}) {
    const std::size_t at = text.find(key);
    if (at != std::string::npos)
      return text.substr(at + key.size(), text.find('\n', at) - at - key.size());
  }
  return "";
}

/// A copy of a label can be left on a disk that has been put to another use.
LabelledDisk read_labelled_disk(const std::string& path, bool accepts_copy) {
  std::error_code error;
  const std::string name = std::filesystem::canonical(path, error);
  struct stat status {};
  if (error || ::stat(name.c_str(), &status) != 0 ||
      (!S_ISBLK(status.st_mode) && !S_ISREG(status.st_mode)))
    return {};
  const auto label = read_osd_label(File::open(name, O_RDONLY | O_NONBLOCK));
  if (!label || label->uuid.empty() || (label->is_copy && !accepts_copy)) return {};
  return {label->uuid, label->fsid, name, stable_device_name(name),
          serial_number_of(status.st_rdev)};
}

LabelledDisk search_block_devices(const std::string& uuid, bool accepts_copy) {
  std::vector<LabelledDisk> found;
  for (const std::string& name : list_directory("/dev").value_or(container::Words())) {
    std::error_code ignored;
    if (!is_block_file(std::filesystem::symlink_status("/dev/" + name, ignored))) continue;
    LabelledDisk disk = read_labelled_disk("/dev/" + name, accepts_copy);
    if (disk.uuid == uuid) found.push_back(std::move(disk));
  }
  return found.size() == 1 ? found.front() : LabelledDisk();
}

/// O_EXCL excludes mounts and OSDs from a block device. An OSD also takes this lock on a file.
core::Result<File> claim_device(const std::string& device) {
  File file = File::open(device, O_RDWR | O_EXCL);
  struct flock whole {};
  whole.l_type = F_WRLCK;
  if (file && ::fcntl(file.fd(), F_OFD_SETLK, &whole) == 0) return file;
  return core::fail(core::Errc::conflict,
                    disk_error("cannot get exclusive access to", device, errno).problem(),
                    "stop the program that uses it");
}

/// Keeps the first label and the allocation. Returns an errno.
int clear_file(const File& file, std::uint64_t bytes) {
  const auto size = static_cast<off_t>(bytes);
  if (::ftruncate(file.fd(), kOsdLabelBytes) != 0 || ::ftruncate(file.fd(), size) != 0)
    return errno;
  return ::posix_fallocate(file.fd(), 0, size);
}

}  // namespace

LabelledDisk find_labelled_disk(const std::string& device) {
  return device.starts_with('/') ? read_labelled_disk(device, true)
                                 : search_block_devices(device, true);
}

std::map<std::string, LabelledDisk> find_own_disks() {
  std::map<std::string, LabelledDisk> disks;
  for (const auto& [uuid, id] : marked_osds()) {
    const std::string link = ceph_daemon_folder("osd", id) + "/block";
    LabelledDisk disk = read_labelled_disk(link, false);
    std::error_code error;
    const bool is_file =
        !std::filesystem::read_symlink(link, error).string().starts_with("/dev/") && !error;
    if (disk.uuid != uuid && !is_file) {
      disk = search_block_devices(uuid, false);
      disk.is_linked = false;
    }
    if (disk.uuid == uuid) disks[uuid] = std::move(disk);
  }
  return disks;
}

core::Result<void> wipe_labelled_disk(const std::string& device, const std::string& uuid) {
  TRY(const File file, claim_device(device));
  TRY(const OsdLabel label, read_osd_label(file));
  const container::DeviceFacts facts = inspect_device(device, true);
  const std::string why =
      label.uuid == uuid && !uuid.empty() ? wipe_obstacle(facts) : "its label has changed";
  if (!why.empty())
    return core::fail(core::Errc::conflict, fmt::format("{} was not wiped: {}", device, why));
  if (const int error = facts.is_file ? clear_file(file, facts.bytes) : 0)
    return disk_failure("cannot clear", device, error);
  // The first label goes last, so that an interrupted wipe can be repeated. The second block has
  // the superblock of the OSD's database.
  const std::string zeros(2 * kOsdLabelBytes, '\0');
  for (auto offset = kOsdLabelOffsets.rbegin(); offset != kOsdLabelOffsets.rend(); ++offset) {
    if (*offset >= facts.bytes) continue;
    if (const int error = write_all_at(file.fd(), zeros.substr(0, facts.bytes - *offset), *offset))
      return disk_failure("cannot write to", device, error);
    if (::fsync(file.fd()) != 0) return disk_failure("cannot sync", device);
  }
  return {};
}

}  // namespace adapters
