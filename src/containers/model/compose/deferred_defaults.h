#pragma once

#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "containers/model/volumes/storage.h"

namespace container::compose {

/// The `file` of a config or secret.
struct SourceFile {
  std::string path;  // A project path.
  bool is_executable = false;
  bool operator==(const SourceFile&) const = default;
};

/// The parser does not know whether a stack has the compose defaults, so it records the inputs of
/// apply_compose_defaults().
struct DeferredDefaults {
  /// By service: the entries of `environment` that have no value anywhere.
  std::map<std::string, std::vector<std::string>> unset_variables;
  /// By whether it is a secret, and by its key.
  std::map<std::pair<bool, std::string>, SourceFile> source_files;
  /// The service and the target of each config or secret that sets `uid`, `gid` or `mode`.
  std::set<std::pair<std::string, std::string>> uses_with_permissions;
  /// The paths that are on a drive only because it is the default for volumes.
  std::set<Storage> default_paths;
  bool operator==(const DeferredDefaults&) const = default;
};

}  // namespace container::compose
