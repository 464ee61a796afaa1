#pragma once

#include <sys/types.h>

#include <cerrno>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/core/bytes.h"
#include "base/core/result.h"

namespace adapters {

// Thin owners and wrappers of system calls. An int result is an errno; 0 is success.

/// An open file descriptor, closed with its owner.
class File {
 public:
  File() = default;
  explicit File(int fd) : fd_(fd) {}
  File(File&& other) noexcept : fd_(std::exchange(other.fd_, -1)) {}
  File& operator=(File&& other) noexcept {
    std::swap(fd_, other.fd_);
    return *this;
  }
  ~File() { close(); }

  /// -1 if it could not be opened; errno says why.
  static File open(const std::string& path, int flags, unsigned mode = 0644);

  explicit operator bool() const { return fd_ >= 0; }
  int fd() const { return fd_; }
  void close();
  /// Hands the descriptor to another owner.
  int release() { return std::exchange(fd_, -1); }

 private:
  int fd_ = -1;
};

/// Writes all of it, from where the file stands.
int write_all(int fd, const std::vector<core::Bytes>& parts);
int write_all_at(int fd, std::string_view bytes, std::uint64_t position);

/// Reads until `length` or the end of the file; sets `got`.
int read_at(int fd, char* to, std::size_t length, std::uint64_t position, std::size_t& got);

/// Waits for the file's previous writeback and starts the next. The disk then works during a long
/// write, and few dirty pages delay other syncs. Only a later sync reports errors.
void start_writeback(const File& file);

/// A directory whose entries can be made durable. Open it before changing anything in it: then a
/// want of descriptors is an error while nothing has happened.
class Directory {
 public:
  /// Not open if it could not be; errno says why.
  explicit Directory(std::string path);

  explicit operator bool() const { return static_cast<bool>(file_); }
  void sync_or_die() const;

 private:
  std::string path_;
  File file_;
};

/// Ends the process if the disk cannot promise that it has the data: what is there then is not
/// known, and a repeated sync would report success for pages that were dropped.
void sync_or_die(int fd, const std::string& path);

/// For what has happened already: waits for a descriptor as long as there is none.
void sync_directory_or_die(const std::string& path);
[[noreturn]] void die_of_disk(std::string_view what, const std::string& path, int error);

/// Makes everything on the file system of `folder` durable. FUSE does not pass this request on.
core::Result<void> sync_file_system(const std::string& folder);

/// Makes `path` and its missing parents, each entry durable.
int make_directories(const std::string& path);

/// False only if there certainly is no such name: what cannot be looked at is an error.
core::Result<bool> exists(const std::string& path);

/// The names in a directory, in order, without `.` and `..`.
core::Result<std::vector<std::string>> list_directory(const std::string& path);

/// The error for a failed call, for humans: "{what} {path}: {text of errno}, {rule}".
core::Error disk_error(std::string_view what, const std::string& path, int error);

/// disk_error(), ready to be returned as a Result.
std::unexpected<core::Error> disk_failure(std::string_view what, const std::string& path,
                                          int error = errno);

}  // namespace adapters
