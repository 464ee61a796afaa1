#pragma once

#include <string>
#include <vector>

#include "base/adapters/files/worker_pool.h"
#include "containers/ports/memory_files.h"

namespace adapters {

/// Keeps them in a tmpfs of their own, which the first file mounts at `folder` and which nobody but
/// root can enter: containers are given single files. /run would not do, since programs that lie
/// there cannot be run on most machines. Where the kernel can promise it (6.4), none of it is
/// swapped to a disk either.
class TmpfsFiles final : public ports::MemoryFiles {
 public:
  explicit TmpfsFiles(std::string folder) : folder_(std::move(folder)) {}

  ports::Task<core::Result<std::vector<std::string>>> put(
      std::string owner, std::vector<ports::MemoryFile> files) override;
  ports::Task<core::Result<void>> remove(std::string owner) override;
  ports::Task<core::Result<std::vector<std::string>>> owners() override;

 private:
  const std::string folder_;
  WorkerPool worker_{1};
};

}  // namespace adapters
