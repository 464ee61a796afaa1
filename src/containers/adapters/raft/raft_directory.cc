#include "containers/adapters/raft/raft_directory.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include <cerrno>
#include <cstdio>
#include <filesystem>

#include "base/adapters/files/file.h"
#include "base/adapters/files/whole_file.h"
#include "base/core/encoding/codec.h"
#include "base/core/encoding/crc32c.h"
#include "base/core/encoding/fixed.h"

namespace adapters {
namespace {

using core::Errc;

constexpr std::string_view kMagic = "CLDRRAFT";
constexpr std::uint8_t kDirectoryVersion = 1;

core::Result<std::string_view> without_checksum(std::string_view bytes, const std::string& path) {
  const auto checked = core::before_crc32c(bytes);
  if (checked && !checked->empty()) return *checked;
  return core::fail(Errc::corrupt, fmt::format("{} does not match its checksum", path));
}

std::string encode_owner(const RaftOptions& options) {
  std::string bytes(kMagic);
  core::put_le(bytes, kDirectoryVersion);
  core::put_le(bytes, options.cluster.high);
  core::put_le(bytes, options.cluster.low);
  core::put_le(bytes, static_cast<std::uint32_t>(options.self));
  core::append_crc32c(bytes);
  return bytes;
}

}  // namespace

core::Result<void> make_raft_directory(
    const RaftOptions& options, const std::function<core::Result<void>(const std::string&)>& fill) {
  namespace fs = std::filesystem;
  TRY(const bool is_there, exists(options.directory));
  if (is_there) {
    return core::fail(Errc::conflict, fmt::format("cannot create the Raft log: {} already exists",
                                                  options.directory));
  }
  const std::string making = options.directory + ".making";
  std::error_code failed;
  fs::remove_all(making, failed);  // Of a try that did not get to its end.
  if (const int error = make_directories(making); error != 0) {
    return disk_failure("cannot create directory", making, error);
  }
  TRY_VOID(fill(making));
  TRY_VOID(replace_file(making, "member", encode_owner(options)));
  if (::rename(making.c_str(), options.directory.c_str()) != 0) {
    return disk_failure("cannot create", options.directory, errno);
  }
  sync_directory_or_die(fs::path(options.directory).parent_path().string());
  return {};
}

core::Result<void> check_raft_directory(const RaftOptions& options) {
  const std::string path = options.directory + "/member";
  TRY(const auto bytes, read_file(path));
  if (!bytes) {
    return core::fail(
        Errc::not_found,
        fmt::format(
            "{} is missing, so this node has lost its Raft log. Rejoin the cluster with an empty "
            "data_dir or, if no node has a copy of the log, see `clouduler emergency`",
            path));
  }
  TRY(const std::string_view owner, without_checksum(*bytes, path));
  core::ByteReader in(owner);
  const bool is_known =
      in.bytes(kMagic.size()) == kMagic && in.le<std::uint8_t>() == kDirectoryVersion;
  core::ClusterIdentity cluster;
  cluster.high = in.le<std::uint64_t>();
  cluster.low = in.le<std::uint64_t>();
  const core::NodeId node{in.le<std::uint32_t>()};
  if (!is_known || !in.at_end()) {
    return core::fail(Errc::invalid, fmt::format("{} has an unsupported format version", path));
  }
  if (cluster != options.cluster || node != options.self) {
    return core::fail(
        Errc::conflict,
        fmt::format("{} belongs to node {} of cluster {}, but this is node {} of cluster {}",
                    options.directory, core::raw(node), text_of(cluster), core::raw(options.self),
                    text_of(options.cluster)));
  }
  return {};
}

core::Result<void> retire_raft_directory(const std::string& directory, const std::string& why) {
  return replace_file(directory, "retired", why + "\n");
}

core::Result<void> check_not_retired(const std::string& directory) {
  const std::string path = directory + "/retired";
  TRY(const auto why, read_file(path));
  if (!why) return {};
  return core::fail(Errc::conflict, fmt::format("{}: {}", path, why->substr(0, why->find('\n'))));
}

core::Result<void> check_raft_file_system(const std::string& directory) {
  if (File::open(directory, O_TMPFILE | O_WRONLY) || errno != EOPNOTSUPP) return {};
  return core::fail(Errc::invalid,
                    fmt::format("{} is on a file system without O_TMPFILE, such as NFS. Move "
                                "data_dir to a local one, such as ext4, XFS, Btrfs or ZFS",
                                directory));
}

core::Result<void> store_log_snapshot(const std::string& directory,
                                      const ports::LogSnapshot& snapshot) {
  std::string bytes(1, static_cast<char>(kDirectoryVersion));
  bytes += core::encoded(snapshot);
  core::append_crc32c(bytes);
  return replace_file(directory, "state", bytes);
}

core::Result<std::optional<ports::LogSnapshot>> load_log_snapshot(const std::string& directory) {
  const std::string path = directory + "/state";
  TRY(const auto bytes, read_file(path));
  if (!bytes) return std::nullopt;
  TRY(const std::string_view stored, without_checksum(*bytes, path));
  if (stored.empty() || stored.front() != static_cast<char>(kDirectoryVersion)) {
    return core::fail(Errc::invalid, fmt::format("{} has an unsupported format version", path));
  }
  TRY(ports::LogSnapshot snapshot, core::decoded<ports::LogSnapshot>(stored.substr(1)));
  return std::optional(std::move(snapshot));
}

// ---- the reserve -----------------------------------------------------------------------------

DiskReserve::DiskReserve(const RaftOptions& options)
    : directory_(options.directory),
      bytes_(options.reserve_bytes),
      needed_(4 * options.segment_bytes) {  // It prepares two files ahead of the one it writes.
  const auto is_there = exists(directory_ + "/reserve");
  is_held_ = is_there && *is_there;
}

std::uint64_t DiskReserve::free_bytes() const {
  struct statvfs disk {};
  if (::statvfs(directory_.c_str(), &disk) != 0) return 0;
  return std::uint64_t{disk.f_bavail} * disk.f_frsize;
}

void DiskReserve::release_if_needed() {
  if (!is_held_ || free_bytes() >= needed_) return;
  is_held_ = ::unlink((directory_ + "/reserve").c_str()) != 0;
}

bool DiskReserve::is_whole() {
  const std::uint64_t free = free_bytes();
  if (!is_held_ && free >= needed_ + bytes_) {
    const std::string making = directory_ + "/reserve.making";
    const File file = File::open(making, O_WRONLY | O_CREAT | O_TRUNC);
    is_held_ = file && ::posix_fallocate(file.fd(), 0, static_cast<off_t>(bytes_)) == 0 &&
               ::rename(making.c_str(), (directory_ + "/reserve").c_str()) == 0;
    if (!is_held_) ::unlink(making.c_str());
  }
  return is_held_ && free >= needed_;
}

}  // namespace adapters
