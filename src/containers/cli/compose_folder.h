#pragma once

#include <map>
#include <string>

#include "base/core/result.h"
#include "containers/model/compose/compose.h"

namespace app {

/// A compose file on this machine with what lies beside it. Remembers which files a reader asked
/// for: they have to travel with the stack.
class ComposeFolder {
 public:
  explicit ComposeFolder(std::string file);

  core::Result<std::string> text() const;

  /// Parses it with the variables of this process, and warns about files that `docker compose`
  /// would merge into it. The result's variables do not include a COMPOSE_PROJECT_NAME that was
  /// taken from `stack_name`: the cluster decides that default.
  container::compose::ParsedStack parse(const std::string& text, const std::string& stack_name);

  const std::map<std::string, container::compose::NearbyFile>& files() const { return files_; }

 private:
  core::Result<container::compose::NearbyFile> read(const std::string& path) const;

  std::string file_;
  std::string folder_;
  std::map<std::string, container::compose::NearbyFile> files_;
};

}  // namespace app
