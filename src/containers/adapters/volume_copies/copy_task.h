#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "containers/ports/volume_copies.h"

namespace adapters {

/// One operation of ports::VolumeCopies, for a drive worker that exits afterwards. An archive
/// passes through the worker's standard output, which is a socket.
///
/// A staging directory holds the new data as `data`, or as `file` if it is a single file. It is
/// empty once the data is published.
struct CopyTask {
  enum class Step : std::uint8_t {
    pack,
    stage,
    find_staged,
    digest,
    publish,
    retire,
    erase,
    erase_if_empty
  };
  Step step = Step::pack;
  std::string drive = {};  // The absolute path of the drive; empty for a Docker volume.
  std::string drive_id = {};
  std::string path = {};   // The storage, absolute. Empty: a Docker volume that does not exist.
  std::string other = {};  // The staging directory, or the retired copy.
  ports::ArchiveUse use = ports::ArchiveUse::move;
  ports::StagedShape shape = ports::StagedShape::directory;
  bool is_file = false;  // The Docker volume holds a single file.
};

struct CopyResult {
  container::TreeDigest digest = {};
  std::vector<std::string> warnings = {};
  bool has_data = false;  // Of `retire` and `find_staged`.
  bool is_file = false;   // Of `find_staged`.
};

/// The drive must be mounted, and no link may lead out of it or to another service's data.
core::Result<void> check_copy_path(const CopyTask& task);

/// Creates or empties the task's staging directory, and makes it the working directory.
core::Result<void> enter_empty_staging(const CopyTask& task);

/// Makes the staged data durable.
core::Result<void> sync_staging(const std::string& staging);

/// Blocks, and changes the process's working directory and umask.
core::Result<CopyResult> run_copy_task(const CopyTask& task);

}  // namespace adapters
