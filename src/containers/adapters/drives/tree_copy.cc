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
#include <functional>
#include <future>
#include <map>
#include <ranges>

#include "base/adapters/files/file.h"
#include "base/adapters/process/process.h"

namespace adapters {
namespace {

constexpr auto kProgressPrintInterval = std::chrono::seconds(2);
/// On network storage each file waits for round trips, and concurrent calls share a journal write.
constexpr std::size_t kMaxThreads = 16;
/// All those threads then get less CPU time than one of the daemon's, which must keep its quorum.
constexpr int kThreadNiceIncrement = 15;
constexpr std::size_t kFilesPerSyncThread = 8;
/// As many of the longest paths still fit on a command line.
constexpr std::size_t kMaxBatchEntries = 256;

namespace fs = std::filesystem;
using TreeEntries = std::vector<fs::directory_entry>;
using Arguments = std::vector<std::string>;

/// A directory precedes its content, which follows it without a gap.
core::Result<TreeEntries> entries_below(const std::string& root) {
  TreeEntries entries;
  std::error_code error;
  for (fs::recursive_directory_iterator at(root, error), end; !error && at != end;
       at.increment(error)) {
    entries.push_back(*at);
  }
  if (error) return disk_failure("cannot list", root, error.value());
  return entries;
}

/// Runs the work, which counts its files in `done`.
template <class Work>
auto run_with_progress(Work call, const std::atomic<std::size_t>& done, std::size_t total,
                       const char* verb) {
  auto work = std::async(std::launch::async, std::move(call));
  while (work.wait_for(kProgressPrintInterval) != std::future_status::ready) {
    const std::string line =
        fmt::format("{} of {} files are {}\n", std::min(done.load(), total), total, verb);
    (void)!::write(STDOUT_FILENO, line.data(), line.size());
  }
  return work.get();
}

/// Calls `work` with each index below `count`, until a call fails.
core::Result<void> for_each_concurrently(
    std::size_t count, std::size_t threads,
    const std::function<core::Result<void>(std::size_t)>& work) {
  std::atomic<std::size_t> next = 0;
  const auto work_some = [&]() -> core::Result<void> {
    if (threads > 1) (void)!::nice(kThreadNiceIncrement);  // Affects this thread and its children.
    for (std::size_t i = next++; i < count; i = next++) {
      if (auto done = work(i); !done) {
        next = count;
        return done;
      }
    }
    return {};
  };
  std::vector<std::future<core::Result<void>>> results(std::min(kMaxThreads, threads));
  for (auto& result : results) result = std::async(std::launch::async, work_some);
  for (auto& result : results) TRY_VOID(result.get());
  return {};
}

/// Storage such as NFS with root_squash refuses this.
core::Result<void> copy_owner(const std::string& source, const std::string& target) {
  struct stat status {};
  if (::lstat(source.c_str(), &status) != 0) return disk_failure("cannot inspect", source);
  if (::lchown(target.c_str(), status.st_uid, status.st_gid) == 0) return {};
  const bool is_refused = errno == EPERM || errno == ENOTSUP;
  auto failure = disk_failure("cannot set the owner of", target);
  if (is_refused) failure.error().cause = core::Cause::ownership_refused;
  return failure;
}

/// Counts the copied files in `done`.
core::Result<void> run_cp(const Arguments& arguments, std::atomic<std::size_t>& done) {
  const File errors(::memfd_create("cp_errors", MFD_CLOEXEC));
  std::array<int, 2> ends{};
  if (!errors || ::pipe2(ends.data(), O_CLOEXEC) != 0) return disk_failure("cannot start", "cp");
  const File names(ends[0]);
  File output(ends[1]);
  Arguments command{"setpriv", "--pdeathsig", "KILL", "cp", "--archive", "--verbose"};
  command.insert(command.end(), arguments.begin(), arguments.end());
  TRY(const pid_t child, start_program(command, {.input = kNullStream,
                                                 .output = output.fd(),
                                                 .errors = errors.fd(),
                                                 .restores_sigpipe = true,
                                                 .variables = {"LC_ALL=C"}}));
  output.close();
  std::array<char, 4096> text{};
  for (ssize_t size = 0; (size = ::read(names.fd(), text.data(), text.size())) > 0;) {
    done += static_cast<std::size_t>(std::count(text.data(), text.data() + size, '\n'));
  }
  if (wait_for_success(child)) return {};
  const std::string line = last_line_of(errors.fd());
  auto failure = core::fail(core::Errc::unavailable, line.empty() ? "cp was killed" : line);
  if (line.starts_with("cp: failed to preserve ownership") &&
      (line.ends_with("not permitted") || line.ends_with("not supported"))) {
    failure.error().cause = core::Cause::ownership_refused;
  }
  return failure;
}

/// The arguments of cp for a part of the tree, and the number of entries in that part.
struct CopyBatch {
  Arguments arguments;
  std::size_t entries = 0;
};

/// Divides the tree into batches that can be copied concurrently, and creates the directories above
/// them. No batch has a file with several names, because only one cp can link those.
core::Result<std::vector<CopyBatch>> prepare_batches(const TreeEntries& entries,
                                                     const fs::path& source,
                                                     const fs::path& target) {
  std::map<fs::path, std::size_t> sizes;  // Of each entry, with its content.
  for (const fs::directory_entry& entry : std::ranges::reverse_view(entries)) {
    struct stat status {};
    if (::lstat(entry.path().c_str(), &status) != 0)
      return disk_failure("cannot inspect", entry.path());
    const bool is_linked = !S_ISDIR(status.st_mode) && status.st_nlink > 1;
    const std::size_t size = sizes[entry.path()] += is_linked ? kMaxBatchEntries + 1 : 1;
    sizes[entry.path().parent_path()] += size;
  }
  std::vector<CopyBatch> batches;
  for (std::size_t i = 0; i < entries.size();) {
    const fs::path copy = target / entries[i].path().lexically_relative(source);
    const std::size_t size = sizes.at(entries[i].path());
    if (size > kMaxBatchEntries) {
      std::error_code error;
      if (is_directory(entries[i++].symlink_status(error)) && ::mkdir(copy.c_str(), S_IRWXU) != 0)
        return disk_failure("cannot create", copy);
      continue;
    }
    const std::string option = "--target-directory=" + copy.parent_path().string();
    if (batches.empty() || batches.back().arguments.front() != option ||
        batches.back().entries + size > kMaxBatchEntries) {
      batches.push_back({{option}});
    }
    batches.back().arguments.push_back(entries[i].path());
    batches.back().entries += size;
    i += size;
  }
  return batches;
}

}  // namespace

core::Result<void> copy_tree(const std::string& source, const std::string& target) {
  TRY_VOID(copy_owner(source, target));
  TRY(const TreeEntries entries, entries_below(source));
  std::atomic<std::size_t> done = 0;
  const auto copy = [&]() -> core::Result<void> {
    if (entries.size() > kMaxBatchEntries) {
      TRY(const std::vector<CopyBatch> batches, prepare_batches(entries, source, target));
      TRY_VOID(for_each_concurrently(batches.size(), batches.size(), [&](std::size_t i) {
        return run_cp(batches[i].arguments, done);
      }));
    }
    // Copies the files that no batch had, and the attributes of the directories above the batches.
    return run_cp({"--update", "--no-target-directory", source, target}, done);
  };
  return run_with_progress(copy, done, entries.size(), "copied");
}

core::Result<void> sync_path(const std::string& path) {
  const File file = File::open(path, O_RDONLY | O_NOFOLLOW);
  if (file && (::fsync(file.fd()) == 0 || errno == EINVAL)) return {};
  return disk_failure("cannot sync", path);
}

core::Result<void> sync_tree(const std::string& root) {
  TRY(const TreeEntries entries, entries_below(root));
  std::atomic<std::size_t> done = 0;
  const auto sync_entry = [&](std::size_t i) -> core::Result<void> {
    std::error_code error;
    const auto status = entries[i].symlink_status(error);
    ++done;
    if (!error && !is_regular_file(status) && !is_directory(status)) return {};
    return sync_path(entries[i].path());
  };
  const auto sync = [&] {
    return for_each_concurrently(entries.size(), entries.size() / kFilesPerSyncThread + 1,
                                 sync_entry);
  };
  TRY_VOID(run_with_progress(sync, done, entries.size(), "synced"));
  return sync_path(root);
}

}  // namespace adapters
