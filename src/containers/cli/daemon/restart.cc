#include "containers/cli/daemon/restart.h"

#include <fcntl.h>
#include <linux/close_range.h>
#include <signal.h>
#include <unistd.h>

#include <limits>
#include <string>
#include <vector>

#include "base/adapters/files/whole_file.h"

namespace app {

void start_anew() {
  auto words = adapters::read_file("/proc/self/cmdline");  // Each ends with a zero byte.
  if (!words || !*words || (*words)->empty()) return;
  std::vector<char*> arguments;
  for (std::size_t at = 0; at < (*words)->size(); at = (*words)->find('\0', at) + 1) {
    arguments.push_back((*words)->data() + at);
  }
  arguments.push_back(nullptr);
  // Locks and ports go with the descriptors.
  constexpr unsigned kFirst = STDERR_FILENO + 1;
  if (::close_range(kFirst, std::numeric_limits<unsigned>::max(), CLOSE_RANGE_CLOEXEC) != 0) return;
  sigset_t none;
  sigemptyset(&none);
  pthread_sigmask(SIG_SETMASK, &none, nullptr);
  ::execv("/proc/self/exe", arguments.data());
}

}  // namespace app
