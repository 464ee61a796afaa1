#include <gtest/gtest.h>
#include <unistd.h>

#include <cstdio>

#include "base/adapters/files/whole_file.h"
#include "containers/adapters/drives/drive_worker.h"

namespace adapters {
namespace {

/// Lets the test program serve as its own drive worker, as the real program does.
class DriveWorkerMain : public testing::Environment {
 public:
  /// A worker's standard output can carry an archive, so GoogleTest's banner must not reach it.
  DriveWorkerMain() {
    const std::string words = read_file("/proc/self/cmdline").value().value();
    if (!words.ends_with(kDriveWorkerCommand + std::string(1, '\0'))) return;
    output_ = ::dup(STDOUT_FILENO);
    ::dup2(STDERR_FILENO, STDOUT_FILENO);
  }

  void SetUp() override {
    if (output_ < 0) return;
    (void)std::fflush(stdout);
    ::dup2(output_, STDOUT_FILENO);
    ::close(output_);
    run_drive_worker();
  }

 private:
  int output_ = -1;
};

[[maybe_unused]] const auto* const kDriveWorkerMain =
    testing::AddGlobalTestEnvironment(new DriveWorkerMain);

}  // namespace
}  // namespace adapters
