#include "containers/cli/images/local_docker.h"

#include <fmt/format.h>
#include <unistd.h>

#include <chrono>
#include <filesystem>
#include <fstream>
#include <utility>

#include "base/adapters/process/process.h"
#include "base/cli/flags.h"
#include "containers/adapters/docker/docker_request.h"
#include "containers/adapters/docker/images/archive_layout.h"
#include "containers/adapters/docker/images/docker_archives.h"

namespace app {
namespace {

using core::Errc;
using core::Result;

constexpr core::Time kInspectTimeout = std::chrono::minutes(1);

/// /tmp is often in memory, and too small for an image.
Result<adapters::File> temporary_file() {
  return adapters::unnamed_file(process_variable("TMPDIR").value_or("/var/tmp"));
}

/// Runs docker in the terminal's process group, so that Ctrl-C also stops it.
Result<void> run_docker(std::vector<std::string> arguments, const std::string& input, int output) {
  TRY(const adapters::File input_file, temporary_file());
  if (const int error = adapters::write_all_at(input_file.fd(), input, 0); error != 0) {
    return adapters::disk_failure("cannot write", "a temporary file", error);
  }
  arguments.insert(arguments.begin(), "docker");
  const auto child =
      adapters::start_program(arguments, {.input = input_file.fd(), .output = output});
  if (!child) {
    return core::fail(Errc::unavailable, child.error().context,
                      "install Docker's command line on this machine, and set DOCKER_HOST if "
                      "Docker runs elsewhere");
  }
  if (adapters::wait_for_success(*child)) return {};
  return core::fail(Errc::unavailable,
                    fmt::format("`docker {}` failed; see its output above", arguments[1]));
}

/// Returns the ID that `docker build` reports. Docker replaces the file, so it needs a directory.
Result<std::string> build_unnamed(std::vector<std::string> arguments, const std::string& input) {
  std::string directory = process_variable("TMPDIR").value_or("/var/tmp") + "/clouduler-XXXXXX";
  if (::mkdtemp(directory.data()) == nullptr) {
    return adapters::disk_failure("cannot create", directory, errno);
  }
  arguments.insert(arguments.begin() + 1, "--iidfile=" + directory + "/id");
  const auto built = run_docker(std::move(arguments), input, STDERR_FILENO);
  std::string id;
  std::ifstream(directory + "/id") >> id;
  std::error_code ignored;
  std::filesystem::remove_all(directory, ignored);
  TRY_VOID(built);
  return id;
}

bool is_remote_context(const std::string& context) {
  return context.find("://") != std::string::npos || context.starts_with("git@");
}

}  // namespace

std::vector<std::string> build_arguments(const container::compose::BuildSpec& build,
                                         const std::string& tag,
                                         const std::string& project_directory,
                                         const std::string& home) {
  std::string context = build.context;
  std::string dockerfile = build.dockerfile;
  if (!is_remote_context(context)) {
    if (context == "~" || context.starts_with("~/")) context.replace(0, 1, home);
    const std::filesystem::path directory = std::filesystem::path(project_directory) / context;
    context = directory.string();
    if (!dockerfile.empty()) dockerfile = (directory / dockerfile).string();
  }
  if (!build.dockerfile_inline.empty()) dockerfile = "-";
  std::vector<std::string> arguments{"build"};
  if (!tag.empty()) arguments.push_back("--tag=" + tag);
  if (!dockerfile.empty()) arguments.push_back("--file=" + dockerfile);
  if (!build.target.empty()) arguments.push_back("--target=" + build.target);
  if (!build.network.empty()) arguments.push_back("--network=" + build.network);
  if (build.no_cache) arguments.emplace_back("--no-cache");
  if (build.pull) arguments.emplace_back("--pull");
  for (const auto& [name, value] : build.args) {
    arguments.push_back(fmt::format("--build-arg={}={}", name, value));
  }
  for (const auto& [name, value] : build.labels) {
    arguments.push_back(fmt::format("--label={}={}", name, value));
  }
  arguments.emplace_back("--");
  arguments.push_back(context);
  return arguments;
}

Result<std::string> build_local_image(const container::compose::BuildSpec& build,
                                      const std::string& tag,
                                      const std::string& project_directory) {
  const std::string home = process_variable("HOME").value_or("~");
  std::vector<std::string> arguments = build_arguments(build, tag, project_directory, home);
  std::string name = tag;
  if (tag.empty()) {
    TRY(name, build_unnamed(std::move(arguments), build.dockerfile_inline));
  } else {
    TRY_VOID(run_docker(std::move(arguments), build.dockerfile_inline, STDERR_FILENO));
  }
  TRY(const auto id, find_local_image(name));
  if (id) return *id;
  return core::fail(Errc::unavailable,
                    fmt::format("`docker build` did not store image {}; select a builder that "
                                "loads its result, such as with `docker buildx use default`",
                                name));
}

Result<std::optional<std::string>> find_local_image(const std::string& name) {
  TRY(const auto result,
      adapters::run_program({"docker", "image", "inspect", "--format={{.Id}}", "--", name},
                            adapters::tool_options(kInspectTimeout)));
  if (result.succeeded()) return result.output.substr(0, result.output.find('\n'));
  if (adapters::docker::reports_missing_image(result.error_line)) return std::nullopt;
  return tl::unexpected(result.error());
}

std::optional<std::string> find_newer_local_image(const std::string& name,
                                                  const std::string& older_id) {
  const std::optional<std::string> id = find_local_image(name).value_or(std::nullopt);
  if (!id) return std::nullopt;
  const auto newer = adapters::run_program(
      {"docker", "image", "ls", "--quiet", "--no-trunc", "--filter=since=" + older_id, "--", name},
      adapters::tool_options(kInspectTimeout));
  return newer && newer->succeeded() && newer->output.find(*id) != std::string::npos ? id
                                                                                     : std::nullopt;
}

Result<SavedImage> save_local_image(const std::string& docker_id) {
  SavedImage saved;
  TRY(saved.file, temporary_file());
  TRY_VOID(run_docker({"save", "--", docker_id}, "", saved.file.fd()));
  saved.size = static_cast<std::uint64_t>(::lseek(saved.file.fd(), 0, SEEK_END));
  TRY(const auto layout, adapters::read_archive_layout(saved.file.fd(), saved.size));
  saved.id = layout.id;
  return saved;
}

}  // namespace app
