#pragma once

#include <string>
#include <utility>
#include <vector>

#include "base/adapters/files/worker_pool.h"
#include "containers/ports/upload_store.h"

namespace adapters {

/// Stores each upload as a file in one directory, which it creates at the first write.
class UploadDirectory final : public ports::UploadStore {
 public:
  /// `keep_dir` is that of DriveFiles, which names its unpacked copies by the same hash. remove()
  /// also removes those, so no container may be using them.
  UploadDirectory(std::string path, std::string keep_dir)
      : path_(std::move(path)), keep_dir_(std::move(keep_dir)) {}

  ports::Task<core::Result<void>> write(std::string name, std::string bytes) override;
  ports::Task<core::Result<std::string>> read(std::string name, std::uint64_t offset,
                                              std::uint64_t limit) override;
  ports::Task<core::Result<std::vector<std::string>>> list() override;
  ports::Task<core::Result<void>> remove(std::string name) override;

 private:
  core::Result<std::string> path_of(const std::string& name);
  core::Result<void> recover();

  const std::string path_;
  const std::string keep_dir_;
  bool is_recovered_ = false;  // Only for the worker's thread.
  WorkerPool worker_{1};       // One thread keeps the calls in order.
};

}  // namespace adapters
