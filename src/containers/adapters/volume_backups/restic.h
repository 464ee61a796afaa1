#pragma once

#include <optional>
#include <string>
#include <vector>

#include "base/core/time.h"
#include "containers/ports/backup_repository.h"

namespace adapters {

struct ResticOutput {
  int status = 0;
  std::string output = {};
  std::string errors = {};
};

/// Runs restic 0.14 or later on one repository. The calls block, and restic is killed when the
/// calling thread exits.
class Restic {
 public:
  /// Removes the variables that restic reads from this process's environment.
  Restic(ports::RepositoryAccess access, std::string cache_directory);

  /// Fails only if restic does not run to its end: it is missing, takes longer than `timeout`, or
  /// reads and writes almost nothing for minutes.
  core::Result<ResticOutput> run(const std::vector<std::string>& arguments,
                                 std::optional<core::Time> timeout = std::nullopt) const;

  /// Like run(), but also fails unless restic succeeds. Returns its output.
  core::Result<std::string> output_of(const std::vector<std::string>& arguments,
                                      std::optional<core::Time> timeout = std::nullopt) const;

  /// The error for a failed command.
  std::unexpected<core::Error> failure(const std::string& command,
                                       const ResticOutput& result) const;

 private:
  ports::RepositoryAccess access_;
  std::string cache_directory_;
};

std::vector<std::string> lines_of_output(const std::string& output);

}  // namespace adapters
