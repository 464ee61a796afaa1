#include "containers/adapters/drives/tree_copy.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <atomic>
#include <filesystem>
#include <future>

#include "base/adapters/files/file.h"
#include "base/adapters/process/process.h"

namespace adapters {
namespace {

constexpr auto kProgressPrintInterval = std::chrono::seconds(2);
/// On network storage each sync waits for round trips, and concurrent syncs share a journal write.
constexpr std::size_t kMaxSyncThreads = 16;
constexpr std::size_t kFilesPerSyncThread = 8;

using TreeEntries = std::vector<std::filesystem::directory_entry>;

core::Result<TreeEntries> entries_below(const std::string& root) {
  TreeEntries entries;
  std::error_code error;
  for (std::filesystem::recursive_directory_iterator at(root, error), end; !error && at != end;
       at.increment(error)) {
    entries.push_back(*at);
  }
  if (error) return disk_failure("cannot list", root, error.value());
  return entries;
}

/// Waits for the work, which counts its files in `done`.
template <class T>
T await_with_progress(std::future<T> work, const std::atomic<std::size_t>& done, std::size_t total,
                      const char* verb) {
  while (work.wait_for(kProgressPrintInterval) != std::future_status::ready) {
    const std::string line =
        fmt::format("{} of {} files are {}\n", std::min(done.load(), total), total, verb);
    (void)!::write(STDOUT_FILENO, line.data(), line.size());
  }
  return work.get();
}

/// Storage such as NFS with root_squash refuses this.
core::Result<void> copy_owner(const std::string& source, const std::string& target) {
  struct stat status {};
  if (::lstat(source.c_str(), &status) != 0) return disk_failure("cannot inspect", source);
  if (::lchown(target.c_str(), status.st_uid, status.st_gid) == 0) return {};
  const bool is_refused = errno == EPERM || errno == ENOTSUP;
  auto failure = disk_failure("cannot set the owner of", target);
  if (is_refused) failure.value().cause = core::Cause::ownership_refused;
  return failure;
}

}  // namespace

core::Result<void> copy_tree(const std::string& source, const std::string& target) {
  TRY_VOID(copy_owner(source, target));
  TRY(const std::size_t total, entries_below(source).map(&TreeEntries::size));
  const File errors(::memfd_create("cp_errors", MFD_CLOEXEC));
  std::array<int, 2> ends{};
  if (!errors || ::pipe2(ends.data(), O_CLOEXEC) != 0) return disk_failure("cannot copy", source);
  const File names(ends[0]);
  File output(ends[1]);
  TRY(const pid_t child, start_program({"setpriv", "--pdeathsig", "KILL", "cp", "--archive",
                                        "--verbose", "--no-target-directory", source, target},
                                       {.input = kNullStream,
                                        .output = output.fd(),
                                        .errors = errors.fd(),
                                        .variables = {"LC_ALL=C"}}));
  output.close();
  std::atomic<std::size_t> done = 0;
  const auto follow = [&] {
    std::array<char, 4096> text{};
    for (ssize_t size = 0; (size = ::read(names.fd(), text.data(), text.size())) > 0;) {
      done += static_cast<std::size_t>(std::count(text.data(), text.data() + size, '\n'));
    }
    return wait_for_success(child);
  };
  if (await_with_progress(std::async(std::launch::async, follow), done, total, "copied")) return {};
  const std::string line = last_line_of(errors.fd());
  auto failure = core::fail(core::Errc::unavailable, line.empty() ? "cp was killed" : line);
  if (line.starts_with("cp: failed to preserve ownership") &&
      (line.ends_with("not permitted") || line.ends_with("not supported"))) {
    failure.value().cause = core::Cause::ownership_refused;
  }
  return failure;
}

core::Result<void> sync_path(const std::string& path) {
  const File file = File::open(path, O_RDONLY | O_NOFOLLOW);
  if (file && (::fsync(file.fd()) == 0 || errno == EINVAL)) return {};
  return disk_failure("cannot sync", path);
}

core::Result<void> sync_tree(const std::string& root) {
  TRY(const TreeEntries entries, entries_below(root));
  std::atomic<std::size_t> next = 0;
  const auto sync_some = [&]() -> core::Result<void> {
    for (std::size_t i = next++; i < entries.size(); i = next++) {
      std::error_code error;
      const auto status = entries[i].symlink_status(error);
      if (error || is_regular_file(status) || is_directory(status))
        TRY_VOID(sync_path(entries[i].path()));
    }
    return {};
  };
  std::vector<std::future<core::Result<void>>> threads(
      std::min(kMaxSyncThreads, entries.size() / kFilesPerSyncThread + 1));
  for (auto& thread : threads) thread = std::async(std::launch::async, sync_some);
  for (auto& thread : threads)
    TRY_VOID(await_with_progress(std::move(thread), next, entries.size(), "synced"));
  return sync_path(root);
}

}  // namespace adapters
