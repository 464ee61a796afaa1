#pragma once

#include <string>
#include <vector>

#include "base/cli/flags.h"
#include "base/core/result.h"
#include "containers/cli/compose/project_files.h"
#include "containers/model/compose/compose.h"

namespace app {

/// The flags that select and resolve compose files.
std::vector<FlagSpec> compose_flags();

/// `--allow-outside`, for the commands that upload or check uploads.
FlagSpec allow_outside_flag();

struct ComposeOptions {
  std::vector<std::string> files;  // `-` is standard input. Empty: the default files.
  std::vector<std::string> env_files;
  std::vector<std::string> profiles;
  bool is_swarm = false;
  bool allows_outside = false;
  /// Called only if the choice of files depends on the deployed stack. Empty: the stack is new.
  FindDeployed find_deployed = {};
  MayStream may_stream = {};  // Called only for such a source. Empty: the cluster accepts it.
};

/// Reads the flags of compose_flags().
core::Result<ComposeOptions> compose_options(const Flags& flags);

/// A compose project on this machine, parsed with the variables of this process.
struct ComposeProject {
  std::string file;  // The first compose file, as messages name it.
  std::string text;  // Of that file.
  ProjectFiles files;
  /// Its variables do not include a COMPOSE_PROJECT_NAME that was taken from the stack's name: the
  /// cluster decides that default.
  container::compose::ParsedStack parsed;
  std::string notice = {};  // A line about files that were selected or skipped without -c.
  bool is_merged_by_default = false;

  /// The path of the file that a message is about, from the working directory.
  std::string file_of(const container::compose::Message& message) const;
  /// Formats a message as `FILE:LINE:COLUMN: ...`.
  std::string line_of(container::compose::Message message) const;
};

/// Fails if the files cannot be selected, or one of them cannot be read. Other errors are in
/// `parsed`.
core::Result<ComposeProject> load_compose_project(ComposeOptions options,
                                                  const std::string& stack_name);

}  // namespace app
