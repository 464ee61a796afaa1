#include "containers/model/compose/compose_defaults.h"

#include "containers/model/compose/keys/relative_binds.h"
#include "containers/model/compose/project/project_paths.h"

namespace container::compose {
namespace {

/// Compose binds the file, so it gets the mode and the owner that a read-only bind would have.
void take_source_mode(const Files& files, const SourceFile& source, FileUse& use) {
  use.mode = source.is_executable ? 0755 : 0644;
  const auto mode = files(config_mode_upload_name(source.path));
  const auto entry = mode ? parse_file_mode(mode->content) : std::nullopt;
  if (!entry) return;
  use.has_source_mode = true;
  use.mode = entry->mode;
  use.uid = entry->uid;
  use.gid = entry->gid;
}

}  // namespace

void apply_compose_defaults(const Files& files, ParsedStack& parsed) {
  const DeferredDefaults& deferred = parsed.deferred;
  for (auto& [name, service] : parsed.spec.services) {
    if (const auto unset = deferred.unset_variables.find(name);
        unset != deferred.unset_variables.end()) {
      service.engine.unset_variables = unset->second;
    }
    for (FileUse& use : service.files) {
      const auto source = deferred.source_files.find({use.is_secret, use.source});
      if (source == deferred.source_files.end()) continue;
      if (deferred.uses_with_permissions.contains({name, use.target})) continue;
      take_source_mode(files, source->second, use);
    }
  }
}

}  // namespace container::compose
