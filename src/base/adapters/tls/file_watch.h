#pragma once

#include <condition_variable>
#include <cstdint>
#include <functional>
#include <mutex>
#include <string>
#include <thread>
#include <vector>

namespace adapters {

/// Hears that files have changed which somebody renews while the process runs: written anew,
/// replaced, or behind a link that leads elsewhere now. Looks on a thread of its own, since they
/// may lie on a drive that hangs.
class FileWatch {
 public:
  /// Takes note of them as they are: read them after this, and nothing is missed.
  explicit FileWatch(std::vector<std::string> paths);
  FileWatch(const FileWatch&) = delete;
  FileWatch& operator=(const FileWatch&) = delete;
  ~FileWatch();

  /// From now on `read` is called after a change, once the files have lain still for a second:
  /// they are replaced one after the other. Says whether they were of use; if not, it is called
  /// again every second, since not every cure shows in a file (a disk that is there again).
  void start(std::function<bool()> read);

 private:
  /// By which a change shows, without reading a file.
  struct Trace {
    std::uint64_t device = 0;
    std::uint64_t inode = 0;
    std::int64_t bytes = 0;
    std::int64_t changed_ns = 0;
    bool operator==(const Trace&) const = default;
  };
  std::vector<Trace> look() const;
  void run(const std::function<bool()>& read);

  const std::vector<std::string> paths_;
  std::vector<Trace> read_at_;  // Of what was read last, or was to be.

  std::mutex mutex_;
  std::condition_variable ending_;
  bool is_ending_ = false;  // Guarded by mutex_.
  std::thread thread_;      // Last: uses all of the above.
};

}  // namespace adapters
