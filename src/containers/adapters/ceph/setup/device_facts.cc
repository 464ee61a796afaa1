#include "containers/adapters/ceph/setup/device_facts.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <linux/fs.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <unistd.h>

#include <algorithm>
#include <cstring>
#include <filesystem>
#include <fstream>
#include <sstream>

#include "base/adapters/files/file.h"
#include "base/adapters/process/process.h"
#include "base/core/path.h"
#include "containers/adapters/ceph/ceph_client.h"
#include "containers/adapters/ceph/setup/osd_label.h"

namespace adapters {
namespace {

namespace fs = std::filesystem;

constexpr core::Time kSignatureTimeout = std::chrono::seconds(10);
/// A file that was written with zeros has no holes, so only this much of its data is read.
constexpr std::size_t kMaxBlankCheckBytes = 64 << 20;

std::vector<std::string> entries_of(const std::string& folder) {
  return list_directory(folder).value_or(std::vector<std::string>());
}

std::string first_line_of(const std::string& path) {
  std::string line;
  std::ifstream file(path);
  std::getline(file, line);
  return line;
}

/// Finds a process that has the file open, or a loop device that is backed by it.
std::string find_opener(const std::string& path) {
  for (const std::string& loop : entries_of("/sys/block")) {
    if (first_line_of("/sys/block/" + loop + "/loop/backing_file") == path) return "/dev/" + loop;
  }
  for (const std::string& pid : entries_of("/proc")) {
    if (pid.find_first_not_of("0123456789") != std::string::npos) continue;
    if (pid == std::to_string(::getpid())) continue;
    for (const std::string& fd : entries_of("/proc/" + pid + "/fd")) {
      std::error_code ignored;  // Only the link is read, because its target may hang.
      if (fs::read_symlink(fmt::format("/proc/{}/fd/{}", pid, fd), ignored) != path) continue;
      return fmt::format("process {} ({})", pid, first_line_of("/proc/" + pid + "/comm"));
    }
  }
  return "";
}

bool is_blank_file(const File& file) {
  std::string block(std::size_t{1} << 20, '\0');
  off_t at = 0;
  for (std::size_t checked = 0; checked < kMaxBlankCheckBytes; checked += block.size()) {
    at = ::lseek(file.fd(), at, SEEK_DATA);
    if (at < 0) return errno == ENXIO;
    std::size_t got = 0;
    const auto position = static_cast<std::uint64_t>(at);
    if (read_at(file.fd(), block.data(), block.size(), position, got) != 0) return false;
    if (block.find_first_not_of('\0') < got) return false;
    at += static_cast<off_t>(got);
  }
  return true;
}

core::Result<void> read_signatures(const File& file, const std::string& path,
                                   container::DeviceFacts& facts) {
  TRY(const OsdLabel label, read_osd_label(file));
  if (!label.is_copy) facts.osd_uuid = label.uuid;
  if (!label.uuid.empty()) facts.signatures.emplace_back(container::kOsdSignature);
  const std::string wipefs = find_ceph_program("wipefs");
  TRY(const std::string types, program_output({wipefs.empty() ? "wipefs" : wipefs, "--no-act",
                                               "--noheadings", "--output", "TYPE", "--", path},
                                              tool_options(kSignatureTimeout)));
  std::istringstream words(types);
  for (std::string type; words >> type;) {
    if (std::ranges::count(facts.signatures, type) == 0) facts.signatures.push_back(type);
  }
  if (facts.is_file && facts.signatures.empty() && !is_blank_file(file)) {
    facts.signatures.emplace_back("of an unknown format");
  }
  return {};
}

void inspect_block_device(const File& file, const std::string& path, dev_t number, bool is_claimed,
                          container::DeviceFacts& facts) {
  int is_read_only = 0;
  if (::ioctl(file.fd(), BLKGETSIZE64, &facts.bytes) != 0 ||
      ::ioctl(file.fd(), BLKROGET, &is_read_only) != 0 || is_read_only != 0) {
    facts.problem = "cannot be written; choose another device";
  }
  facts.path = stable_device_name(path);
  if (!is_claimed && facts.user.empty() && !File::open(path, O_RDONLY | O_EXCL)) {
    facts.user = "a mount, swap, RAID or LVM";
  }
  const std::string folder = fmt::format("/sys/dev/block/{}:{}/", major(number), minor(number));
  for (const std::string& name : entries_of(folder)) {
    const bool is_partition = ::access((folder + name + "/partition").c_str(), F_OK) == 0;
    if (is_partition) facts.signatures.push_back("the partition " + name);
  }
}

}  // namespace

std::string stable_device_name(const std::string& device) {
  for (const char* folder : {"/dev/disk/by-partuuid", "/dev/disk/by-id", "/dev/disk/by-path"}) {
    for (const std::string& name : entries_of(folder)) {
      std::error_code ignored;
      std::string link = fmt::format("{}/{}", folder, name);
      if (fs::canonical(link, ignored) == device) return link;
    }
  }
  return device;
}

std::string why_osd_cannot_open(const std::string& path) {
  // The units hide these folders or make them read-only, and the last is the storage itself.
  for (const char* folder : {"/home", "/root", "/run", "/tmp", "/var/tmp", "/dev", "/etc", "/usr",
                             "/boot", "/mnt/clouduler"}) {
    if (core::is_within(path, folder)) {
      return fmt::format("is in {}, which Ceph cannot use; put the file into /srv", folder);
    }
  }
  for (fs::path folder = fs::path(path).parent_path(); folder != folder.root_path();
       folder = folder.parent_path()) {
    struct stat status {};
    if (::stat(folder.c_str(), &status) == 0 && (status.st_mode & S_IXOTH) == 0) {
      return fmt::format("is in {}, which the user ceph cannot enter; put the file into /srv",
                         folder.string());
    }
  }
  return "";
}

container::DeviceFacts inspect_device(const std::string& device, bool is_claimed) {
  container::DeviceFacts facts;
  std::error_code error;
  facts.path = fs::canonical(device, error);
  const std::string path = facts.path;
  struct stat status {};
  if (error || ::stat(path.c_str(), &status) != 0) {
    facts.problem = "does not exist; see `lsblk`, or create a file with `fallocate -l 10G`";
    return facts;
  }
  facts.is_file = S_ISREG(status.st_mode);
  if (!facts.is_file && !S_ISBLK(status.st_mode)) {
    facts.problem = "is neither a block device nor a file; see `lsblk`";
    return facts;
  }
  const File file = File::open(path, O_RDONLY);
  if (!file) {
    facts.problem = fmt::format("cannot be opened: {}", std::strerror(errno));
    return facts;
  }
  facts.user = find_opener(path);
  if (facts.is_file) {
    constexpr off_t kStatBlockBytes = 512;
    facts.bytes = static_cast<std::uint64_t>(status.st_size);
    facts.is_sparse = status.st_blocks * kStatBlockBytes < status.st_size;
    facts.problem = why_osd_cannot_open(path);
  } else {
    inspect_block_device(file, path, status.st_rdev, is_claimed, facts);
  }
  if (const auto read = read_signatures(file, path, facts); !read) {
    facts.problem = "cannot be checked for data: " + read.error().context;
  }
  return facts;
}

}  // namespace adapters
