#pragma once

#include <optional>
#include <string>
#include <vector>

#include "containers/ports/volume_copies.h"

namespace adapters {

/// The paths for an operation of ports::VolumeCopies, in a drive worker that exits afterwards. An
/// archive passes through the worker's standard output, which is a socket.
///
/// A staging directory holds the new data as `data`, or as `file` if it is a single file. It is
/// empty once the data is published.
struct CopyTask {
  std::string drive = {};  // The absolute path of the drive; empty for a Docker volume.
  std::string drive_id = {};
  std::string path = {};   // The storage, absolute. Empty: a Docker volume that does not exist.
  std::string other = {};  // The staging directory, or the retired copy.
  ports::ArchiveUse use = ports::ArchiveUse::move;
  ports::StagedShape shape = ports::StagedShape::directory;
  bool is_file = false;  // The Docker volume holds a single file.
};

/// The drive must be mounted, and no link may lead out of it or to another service's data.
core::Result<void> check_copy_path(const CopyTask& task);

/// Creates or empties the task's staging directory, and makes it the working directory.
core::Result<void> enter_empty_staging(const CopyTask& task);

/// Makes the staged data durable.
core::Result<void> sync_staging(const std::string& staging);

// The operations, which only run_copy_task() calls.
core::Result<void> pack_storage(const CopyTask& task);
core::Result<std::vector<std::string>> stage_archive(const CopyTask& task);  // Returns warnings.
core::Result<std::optional<ports::StagedShape>> find_staged(const CopyTask& task);
core::Result<container::TreeDigest> digest_storage(const CopyTask& task);
core::Result<void> publish_staged(const CopyTask& task);
core::Result<bool> retire_storage(const CopyTask& task);  // Returns whether there was data.
core::Result<void> erase_storage(const CopyTask& task);
core::Result<void> erase_if_empty(const CopyTask& task);

core::Result<void> begin_copy_task(const CopyTask& task);
/// Ends the archive, and adds a remedy to the error, which may be null.
void end_copy_task(core::Error* error);

/// Checks the path, and runs the operation. Blocks, and changes the process's working directory and
/// umask.
template <auto kOperation>
auto run_copy_task(const CopyTask& task) -> decltype(kOperation(task)) {
  auto result = begin_copy_task(task).and_then([&task] { return kOperation(task); });
  end_copy_task(result ? nullptr : &result.error());
  return result;
}

}  // namespace adapters
