#include <gtest/gtest.h>
#include <unistd.h>

#include "base/adapters/files/whole_file.h"
#include "containers/adapters/drives/drive_worker.h"

namespace adapters {
namespace {

/// Lets the test program serve as its own drive worker, as the real program does.
class DriveWorkerMain : public testing::Environment {
 public:
  void SetUp() override {
    const std::string words = read_file("/proc/self/cmdline").value().value();
    if (words.ends_with(kDriveWorkerCommand + std::string(1, '\0'))) run_drive_worker(STDIN_FILENO);
  }
};

[[maybe_unused]] const auto* const kDriveWorkerMain =
    testing::AddGlobalTestEnvironment(new DriveWorkerMain);

}  // namespace
}  // namespace adapters
