#include "containers/cli/images/local_docker.h"

#include <fmt/format.h>
#include <unistd.h>

#include <chrono>
#include <filesystem>
#include <fstream>
#include <utility>

#include "base/adapters/process/process.h"
#include "base/cli/flags.h"
#include "base/cli/tell.h"
#include "containers/adapters/docker/docker_request.h"
#include "containers/adapters/docker/images/archive_layout.h"
#include "containers/adapters/docker/images/docker_archives.h"

namespace app {
namespace {

using core::Errc;
using core::Result;

constexpr core::Time kInspectTimeout = std::chrono::minutes(1);
constexpr const char* kUseBuildKit = "DOCKER_BUILDKIT=1";

/// /tmp is often in memory, and too small for an image.
Result<adapters::File> temporary_file() {
  return adapters::unnamed_file(process_variable("TMPDIR").value_or("/var/tmp"));
}

/// Runs docker in the terminal's process group, so that Ctrl-C also stops it.
Result<void> run_docker(std::vector<std::string> arguments, const std::string& input, int output,
                        std::vector<std::string> variables = {}) {
  TRY(const adapters::File input_file, temporary_file());
  if (const int error = adapters::write_all_at(input_file.fd(), input, 0); error != 0) {
    return adapters::disk_failure("cannot write", "a temporary file", error);
  }
  arguments.insert(arguments.begin(), "docker");
  const auto child = adapters::start_program(
      arguments, {.input = input_file.fd(), .output = output, .variables = std::move(variables)});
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
Result<std::string> run_build(std::vector<std::string> arguments, const std::string& input,
                              std::vector<std::string> variables) {
  std::string directory = process_variable("TMPDIR").value_or("/var/tmp") + "/clouduler-XXXXXX";
  if (::mkdtemp(directory.data()) == nullptr) {
    return adapters::disk_failure("cannot create", directory, errno);
  }
  arguments.insert(arguments.begin() + 1, "--iidfile=" + directory + "/id");
  const auto built = run_docker(std::move(arguments), input, STDERR_FILENO, std::move(variables));
  std::string id;
  std::ifstream(directory + "/id") >> id;
  std::error_code ignored;
  std::filesystem::remove_all(directory, ignored);
  TRY_VOID(built);
  return id;
}

/// Before version 23, `docker` contains BuildKit's client but uses it only on request. Later
/// versions need the buildx plugin, and refuse that request without it.
bool has_buildkit() {
  adapters::RunOptions options = adapters::tool_options(kInspectTimeout);
  options.variables.emplace_back(kUseBuildKit);
  return adapters::program_output({"docker", "build", "--help"}, options).has_value();
}

/// The image's ID, if the classic builder made it. BuildKit records no version of Docker.
std::optional<std::string> find_classic_build(const std::string& tag) {
  const auto id = adapters::program_output(
      {"docker", "image", "inspect", "--format={{if .DockerVersion}}{{.Id}}{{end}}", "--", tag},
      adapters::tool_options(kInspectTimeout));
  if (!id || !id->starts_with("sha256:")) return std::nullopt;
  return id->substr(0, id->find('\n'));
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
  if (!build.platform.empty()) arguments.push_back("--platform=" + build.platform);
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
                                      const std::string& tag, const std::string& project_directory,
                                      bool is_dry_run) {
  const std::string home = process_variable("HOME").value_or("~");
  const auto run = [&](const std::string& name, std::vector<std::string> variables) {
    return run_build(build_arguments(build, name, project_directory, home), build.dockerfile_inline,
                     std::move(variables));
  };
  const bool is_builder_chosen = !process_variable("DOCKER_BUILDKIT").value_or("").empty();
  std::vector<std::string> variables;
  if (!is_builder_chosen && has_buildkit()) {
    variables.emplace_back(kUseBuildKit);
    // BuildKit gives an unchanged source another image ID, which would replace the containers.
    if (const auto classic = build.no_cache ? std::nullopt : find_classic_build(tag)) {
      if (run("", {}) == *classic) return *classic;
      tell("the source of image {} has changed; building it with BuildKit\n", tag);
    }
  }
  const auto built = run(is_dry_run ? "" : tag, variables);
  // The remedy applies only if Docker itself works.
  if (!built && !is_builder_chosen && variables.empty() && find_local_image(tag)) {
    return core::fail(built.error().code, built.error().context,
                      "this Docker has only the classic builder, so install its buildx plugin if "
                      "the Dockerfile needs BuildKit, as `COPY --chmod` and `RUN --mount` do");
  }
  TRY_VOID(built);
  const std::string& name = is_dry_run ? *built : tag;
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
  return std::unexpected(result.error());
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
