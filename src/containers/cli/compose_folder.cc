#include "containers/cli/compose_folder.h"

#include <fmt/format.h>
#include <unistd.h>

#include <filesystem>
#include <string_view>
#include <utility>

#include "base/adapters/files/whole_file.h"
#include "containers/cli/compose_search.h"
#include "containers/model/compose/limits.h"
#include "containers/model/compose/syntax/env_file.h"

namespace app {
namespace {

namespace fs = std::filesystem;

container::Texts own_variables() {
  container::Texts variables;
  for (char** entry = ::environ; entry != nullptr && *entry != nullptr; ++entry) {
    const std::string_view pair = *entry;
    const std::size_t equals = pair.find('=');
    if (equals == std::string_view::npos || equals == 0) continue;
    variables[std::string(pair.substr(0, equals))] = pair.substr(equals + 1);
  }
  return variables;
}

/// The value of COMPOSE_FILE, from the environment or else from the text of `.env`.
std::string listed_files(container::Texts variables, std::string_view dot_env) {
  container::compose::Interpolation outer;
  outer.find = [&variables](const std::string& name) {
    const auto found = variables.find(name);
    return found == variables.end() ? nullptr : &found->second;
  };
  container::Texts from_file;
  (void)read_env_file(dot_env, outer, from_file);  // parse_compose() reports its errors.
  variables.merge(from_file);
  return variables["COMPOSE_FILE"];
}

}  // namespace

ComposeFolder::ComposeFolder(std::string file)
    : file_(std::move(file)), folder_(fs::path(file_).parent_path().string()) {}

core::Result<std::string> ComposeFolder::text() const {
  std::error_code error;
  if (fs::is_directory(file_, error)) {
    return core::fail(core::Errc::invalid,
                      file_ + " is a directory; specify the compose file inside it");
  }
  TRY(auto text, adapters::read_file(file_));
  if (!text) return core::fail(core::Errc::invalid, file_ + ": no such file");
  return std::move(*text);
}

core::Result<container::compose::NearbyFile> ComposeFolder::read(const std::string& path) const {
  const fs::path full = fs::path(folder_) / path;
  std::error_code error;
  const fs::file_status status = fs::status(full, error);
  if (status.type() == fs::file_type::not_found) {
    return core::fail(core::Errc::not_found, "no such file: " + full.string());
  }
  if (!fs::is_regular_file(status)) {
    return core::fail(core::Errc::invalid, full.string() + " is not a regular file");
  }
  if (fs::file_size(full, error) > container::compose::kMostFileBytes) {
    return core::fail(core::Errc::limit, full.string() + " is larger than 1 MiB");
  }
  TRY(auto content, adapters::read_file(full.string()));
  const bool is_executable = (status.permissions() & fs::perms::owner_exec) != fs::perms::none;
  return container::compose::NearbyFile{.content = std::move(content).value_or(""),
                                        .is_executable = is_executable};
}

container::compose::ParsedStack ComposeFolder::parse(const std::string& text,
                                                     const std::string& stack_name) {
  const auto read_and_keep =
      [this](const std::string& path) -> core::Result<container::compose::NearbyFile> {
    TRY(auto file, read(path));
    files_[path] = file;
    return file;
  };
  const container::Texts variables = own_variables();
  auto parsed = container::compose::parse_compose(text, variables, read_and_keep, stack_name);
  if (parsed.is_project_default) {
    parsed.variables.erase(container::compose::kProjectVariable);
    parsed.secret_variables.erase(container::compose::kProjectVariable);
  }
  const auto dot_env = files_.find(".env");
  const std::string listed =
      listed_files(variables, dot_env == files_.end() ? "" : dot_env->second.content);
  for (const std::string& other : find_override_files(file_, listed)) {
    parsed.messages.push_back(
        {.severity = container::compose::Severity::warning,
         .line = 0,
         .column = 0,
         .path = "",
         .text = fmt::format("{} is not applied: a stack is one compose file. If the stack needs "
                             "its settings, merge them into {}",
                             other, fs::path(file_).filename().string())});
  }
  return parsed;
}

}  // namespace app
