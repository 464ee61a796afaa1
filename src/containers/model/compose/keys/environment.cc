#include <fmt/format.h>

#include "containers/model/compose/keys/keys.h"
#include "containers/model/compose/limits.h"
#include "containers/model/compose/project/project_paths.h"
#include "containers/model/compose/service.h"
#include "containers/model/compose/syntax/env_file.h"

namespace container::compose {
namespace {

struct EnvFileDraft {
  std::string path;
  bool is_required = true;
};

constexpr Key<EnvFileDraft> kEnvFileKeys[] = {
    {"path", [](const Place& at, EnvFileDraft& to) { to.path = read_text(at); }},
    {"required", [](const Place& at, EnvFileDraft& to) { to.is_required = read_truth(at); }},
    {"format", nullptr, Severity::error, "env files are always parsed in the .env format"},
};

void read_env_file(const Place& place, ServiceDraft& service) {
  EnvFileDraft draft;
  if (place.kind() == Kind::map) {
    read_map(place, kEnvFileKeys, draft);
  } else {
    draft.path = read_text(place);
  }
  const std::string path = project_path("", draft.path);
  if (path.empty() || path.size() > kMostPath) {
    place.refuse(fmt::format("{} must be the path of a file", shown(draft.path)));
    return;
  }
  Reading& reading = place.reading();
  if (reading.brought > kMostExpanded) return;  // The error is already reported.
  const auto file = reading.files(file_upload_name(path));
  if (!file && file.error().code == core::Errc::not_found && !draft.is_required) return;
  if (!file) {
    place.refuse(fmt::format("{}: {}", shown(draft.path), file.error().context));
    return;
  }
  Interpolation outer;
  outer.find = [&](const std::string& name) { return reading.find_variable(name); };
  const auto bytes = read_env_file(file->content, outer, service.file_environment);
  if (!bytes) {
    place.refuse(fmt::format("{}, {}", draft.path, bytes.error().context));
  } else if (!place.may_bring(*bytes)) {
    service.file_environment.clear();
  }
}

}  // namespace

void read_env_files(const Place& place, ServiceDraft& service) {
  if (place.kind() != Kind::list) {
    read_env_file(place, service);
    return;
  }
  for (const Place& item : place.items()) read_env_file(item, service);
}

void read_environment(const Place& place, ServiceDraft& service) {
  Texts& environment = service.spec.environment;
  Texts given = read_texts(place, [&](const std::string& name) {
    if (const std::string* const value = place.reading().find_variable(name)) {
      if (place.may_bring(value->size())) environment[name] = *value;
    } else {
      service.unset.insert(name);
    }
  });
  environment.merge(given);
}

}  // namespace container::compose
