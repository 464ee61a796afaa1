#pragma once

#include <fcntl.h>
#include <sys/resource.h>
#include <unistd.h>

#include <vector>

namespace tests {

/// Whether this build's own checks need descriptors: UBSan looks through a pipe whether memory is
/// there, and without one takes sound objects for broken ones.
constexpr bool kChecksNeedDescriptors =
#if defined(__has_feature)
#if __has_feature(undefined_behavior_sanitizer)
    true;
#else
    false;
#endif
#else
    false;
#endif

/// While it lives, this process can open `but` files or sockets more, and then none.
class NoMoreDescriptors {
 public:
  explicit NoMoreDescriptors(std::size_t but = 0) {
    ::getrlimit(RLIMIT_NOFILE, &before_);
    rlimit low = before_;
    low.rlim_cur = 512;
    ::setrlimit(RLIMIT_NOFILE, &low);
    take_all();
    for (; but > 0 && !taken_.empty(); --but) free_one();
  }
  NoMoreDescriptors(const NoMoreDescriptors&) = delete;
  NoMoreDescriptors& operator=(const NoMoreDescriptors&) = delete;

  ~NoMoreDescriptors() {
    while (!taken_.empty()) free_one();
    ::setrlimit(RLIMIT_NOFILE, &before_);
  }

  /// Also what others have closed meanwhile.
  void take_all() {
    for (int fd = 0; (fd = ::open("/dev/null", O_RDONLY | O_CLOEXEC)) >= 0;) taken_.push_back(fd);
  }

 private:
  void free_one() {
    ::close(taken_.back());
    taken_.pop_back();
  }

  rlimit before_{};
  std::vector<int> taken_;
};

}  // namespace tests
