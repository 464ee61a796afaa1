#include "base/adapters/tls/file_watch.h"

#include <sys/stat.h>

#include <chrono>
#include <utility>

namespace adapters {
namespace {

constexpr std::chrono::seconds kLookInterval(1);

}  // namespace

FileWatch::FileWatch(std::vector<std::string> paths) : paths_(std::move(paths)), read_at_(look()) {}

FileWatch::~FileWatch() {
  {
    const std::scoped_lock lock(mutex_);
    is_ending_ = true;
  }
  ending_.notify_all();
  if (thread_.joinable()) thread_.join();
}

void FileWatch::start(std::function<bool()> read) {
  thread_ = std::thread([this, read = std::move(read)] { run(read); });
}

/// By the time of the last change to the inode, which nobody can set back: a copy may come with the
/// time and the size of what it replaces.
std::vector<FileWatch::Trace> FileWatch::look() const {
  std::vector<Trace> traces(paths_.size());
  for (std::size_t i = 0; i < paths_.size(); ++i) {
    struct stat status {};
    if (::stat(paths_[i].c_str(), &status) != 0) continue;
    traces[i] = {status.st_dev, status.st_ino, status.st_size,
                 std::int64_t{status.st_ctim.tv_sec} * 1'000'000'000 + status.st_ctim.tv_nsec};
  }
  return traces;
}

void FileWatch::run(const std::function<bool()>& read) {
  std::vector<Trace> before = read_at_;
  bool is_good = true;
  std::unique_lock lock(mutex_);
  while (!ending_.wait_for(lock, kLookInterval, [this] { return is_ending_; })) {
    lock.unlock();
    std::vector<Trace> now = look();
    const bool lies_still = now == std::exchange(before, now);
    if (lies_still && (!is_good || now != read_at_)) {
      read_at_ = std::move(now);
      is_good = read();
    }
    lock.lock();
  }
}

}  // namespace adapters
