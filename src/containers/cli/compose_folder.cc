#include "containers/cli/compose_folder.h"

#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <filesystem>
#include <string_view>
#include <utility>

#include "base/adapters/files/file_start.h"
#include "containers/cli/compose_search.h"
#include "containers/model/compose/limits.h"
#include "containers/model/compose/project/project_paths.h"
#include "containers/model/compose/syntax/env_file.h"

namespace app {
namespace {

namespace fs = std::filesystem;

/// The parser rejects a file of this size, so the rest is never read.
constexpr std::size_t kComposeReadBytes = container::compose::kMostText + 1;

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

/// The value of COMPOSE_FILE, from the environment or else from the env files.
std::string listed_files(const std::vector<std::string>& env_files) {
  container::Texts variables = own_variables();
  container::compose::Interpolation outer;
  outer.find = [&variables](const std::string& name) {
    const auto found = variables.find(name);
    return found == variables.end() ? nullptr : &found->second;
  };
  container::Texts from_files;
  for (const std::string& file : env_files) {  // parse_compose() reports their errors.
    std::error_code ignored;
    if (!fs::is_regular_file(file, ignored)) continue;
    const auto text = adapters::read_file_start(file, kComposeReadBytes);
    if (text && *text) (void)read_env_file(**text, outer, from_files);
  }
  variables.merge(from_files);
  return variables["COMPOSE_FILE"];
}

core::Result<std::string> read_named_file(const std::string& file) {
  if (file == "-") return adapters::read_input_start(kComposeReadBytes);
  std::error_code error;
  if (fs::is_directory(file, error)) {
    return core::fail(core::Errc::invalid,
                      file + " is a directory; specify the compose file inside it");
  }
  TRY(auto text, adapters::read_file_start(file, kComposeReadBytes));
  if (!text) return core::fail(core::Errc::invalid, file + ": no such file");
  return std::move(*text);
}

/// Reads `files` and returns their project paths.
core::Result<container::Words> add_named_files(const std::vector<std::string>& files,
                                               ProjectFiles& project) {
  container::Words paths;
  for (const std::string& file : files) {
    TRY(std::string text, read_named_file(file));
    const std::string path = project.add_named(file, std::move(text));
    if (path.find('\n') != std::string::npos) {
      return core::fail(core::Errc::invalid, "a file name contains a line break: rename " + file);
    }
    paths.push_back(path);
  }
  return paths;
}

/// `docker compose` merges these files only if no file is named, and so does Clouduler.
void warn_of_unmerged_files(const std::string& file, ComposeProject& project) {
  const std::string listed = listed_files({(project.files.directory() / ".env").string()});
  for (const std::string& other : find_override_files(file, listed)) {
    project.parsed.messages.push_back(
        {.severity = container::compose::Severity::warning,
         .line = 0,
         .column = 0,
         .path = "",
         .text = fmt::format("{} is not applied, because only {} was named. To merge it, name "
                             "both files with -c",
                             other, fs::path(file).filename().string())});
  }
}

core::Result<ComposeProject> load_named_files(ComposeOptions options,
                                              const std::string& stack_name) {
  const std::string first = options.files.front();
  options.files.erase(options.files.begin());
  TRY(std::string text, read_named_file(first));
  ComposeProject project{first,
                         std::move(text),
                         ProjectFiles(fs::path(first).parent_path(), options.allows_outside,
                                      options.find_deployed, options.may_stream),
                         {}};
  container::Texts variables = own_variables();
  // The environment sets only the location of volumes, and flags set the rest.
  container::compose::StackSettings settings;
  settings.volumes = container::compose::decode_settings(variables).volumes;
  TRY(settings.override_files, add_named_files(options.files, project.files));
  TRY(settings.env_files, add_named_files(options.env_files, project.files));
  if (options.is_swarm) settings.is_swarm = true;
  encode_settings(settings, variables);
  if (!options.profiles.empty()) {
    variables["COMPOSE_PROFILES"] = fmt::format("{}", fmt::join(options.profiles, ","));
  }
  const auto read = [&project](const std::string& name) { return project.files.read(name); };
  project.parsed = container::compose::parse_compose(project.text, variables, read, stack_name);
  // Only the node knows whether it needs these modes for apply_compose_defaults().
  for (const auto& [key, source] : project.parsed.deferred.source_files) {
    (void)read(container::compose::config_mode_upload_name(source.path));
  }
  if (project.parsed.is_project_default) {
    project.parsed.variables.erase(container::compose::kProjectVariable);
    project.parsed.secret_variables.erase(container::compose::kProjectVariable);
  }
  return project;
}

/// The files that a deploy without -c uses.
struct FileChoice {
  std::vector<std::string> files;
  std::string alternative = {};  // The latest deploy may have used only this file instead.
};

/// Earlier releases deployed only compose.yaml, despite an override file or COMPOSE_FILE. `found`
/// are the files that `docker compose` uses, and `is_listed` is set if COMPOSE_FILE names them.
core::Result<FileChoice> choose_default_files(const std::vector<std::string>& found, bool is_listed,
                                              const FindDeployed& find_deployed) {
  const std::string usual = "compose.yaml";
  const std::string& first = found.front();
  std::error_code ignored;
  const bool skips_usual =
      fs::is_regular_file(usual, ignored) && !fs::equivalent(usual, first, ignored);
  if (!find_deployed || (found.size() == 1 && !skips_usual)) return FileChoice{found};
  TRY(const DeployedStack* deployed, find_deployed());
  if (deployed == nullptr || (is_listed && deployed->has_merged)) return FileChoice{found};
  if (!is_listed) {
    const auto merged = has_merged_override(*deployed, found.back());
    if (!merged) return FileChoice{found, first};
    return *merged ? FileChoice{found} : FileChoice{{first}};
  }
  if (!skips_usual || first == "-" || read_named_file(first) == deployed->source)
    return FileChoice{{first}};
  if (read_named_file(usual) == deployed->source) return FileChoice{{usual}};
  return FileChoice{{first}, usual};
}

core::Result<ComposeProject> load_default_files(ComposeOptions options, const std::string& stack) {
  const std::vector<std::string> dot_env{".env"};
  const std::string listed = listed_files(options.env_files.empty() ? dot_env : options.env_files);
  TRY(const auto found, find_default_files(listed));
  TRY(const FileChoice choice, choose_default_files(found, !listed.empty(), options.find_deployed));
  options.files = choice.files;
  TRY(ComposeProject project, load_named_files(options, stack));
  project.is_merged_by_default = choice.files.size() > 1;
  if (choice.files != found) {
    project.notice = fmt::format(
        "note: using only {}, because the latest deploy of stack {} did not use {}; to change "
        "that, pass `-c {}`\n",
        project.file, stack, found.back(), fmt::join(found, " -c "));
  } else if (project.is_merged_by_default) {
    project.notice = fmt::format("note: merging {}\n", fmt::join(found, ", "));
  } else if (!choice.alternative.empty()) {
    project.notice = fmt::format(
        "note: using {0} from COMPOSE_FILE; if stack {1} was deployed from {2}, pass `-c {2}`\n",
        project.file, stack, choice.alternative);
  }
  if (choice.alternative.empty() || project.parsed.has_errors()) return project;
  options.files = {choice.alternative};
  TRY(const ComposeProject other, load_named_files(options, stack));
  const auto service = find_volume_difference(stack, project.parsed.spec, other.parsed.spec);
  if (!service) return project;
  return core::fail(
      core::Errc::invalid,
      fmt::format("it is unknown whether the latest deploy of stack {} used {}, which changes the "
                  "volumes of service {}; pass either `-c {}` or `-c {}`",
                  stack, choice.files.back(), *service, choice.alternative,
                  fmt::join(found, " -c ")));
}

}  // namespace

std::vector<FlagSpec> compose_flags() {
  return {repeatable({.name = "compose-file",
                      .value = "FILE",
                      .fallback = "",
                      .help = "Compose file, or - for standard input; repeat the flag to merge "
                              "files. Default: compose.yaml or docker-compose.yml, with its "
                              "override file",
                      .letter = 'c'}),
          repeatable({"env-file", "FILE", "", "File of variables to read instead of .env"}),
          repeatable({"profile", "NAME", "", "Also include the services of this profile"}),
          {"swarm", "", "",
           "Use Swarm's defaults: restart on any exit, and replace unhealthy containers"}};
}

FlagSpec allow_outside_flag() {
  return {"allow-outside", "", "", "Allow uploading files from outside the project directory"};
}

core::Result<ComposeOptions> compose_options(const Flags& flags) {
  ComposeOptions options{.files = flags.list("compose-file"),
                         .env_files = flags.list("env-file"),
                         .profiles = flags.list("profile")};
  TRY(options.is_swarm, flags.on("swarm"));
  if (std::ranges::count(options.files, "-") + std::ranges::count(options.env_files, "-") > 1) {
    return core::fail(core::Errc::invalid, "standard input (-) can be named only once");
  }
  return options;
}

std::string ComposeProject::file_of(const container::compose::Message& message) const {
  if (message.file.empty()) return file;
  if (message.file == "-" || message.file.starts_with('~')) return message.file;
  return (fs::path(file).parent_path() / message.file).lexically_normal().string();
}

std::string ComposeProject::line_of(container::compose::Message message) const {
  message.file = file_of(message);
  return text_of(message) + "\n";
}

core::Result<ComposeProject> load_compose_project(ComposeOptions options,
                                                  const std::string& stack_name) {
  if (options.files.empty()) return load_default_files(std::move(options), stack_name);
  TRY(ComposeProject project, load_named_files(options, stack_name));
  if (options.files.size() == 1 && project.file != "-")
    warn_of_unmerged_files(project.file, project);
  return project;
}

}  // namespace app
