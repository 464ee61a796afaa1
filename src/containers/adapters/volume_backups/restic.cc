#include "containers/adapters/volume_backups/restic.h"

#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <cstdlib>
#include <sstream>
#include <utility>

#include "base/adapters/process/process.h"
#include "base/core/encoding/duration.h"

namespace adapters {
namespace {

/// restic retries a failing repository for a long time, and refreshes its lock while a drive hangs.
constexpr core::Time kResticStallTimeout = std::chrono::minutes(5);
constexpr std::size_t kMaxResticOutputBytes = std::size_t{64} << 20;
constexpr std::size_t kMaxResticErrorBytes = 600;
constexpr int kProgramNotExecutable = 126;
constexpr int kProgramNotFound = 127;

/// The line with the verdict, after the first line if that may have the cause.
std::string restic_error_text(const std::string& errors) {
  const std::vector<std::string> lines = lines_of_output(errors);
  if (lines.empty()) return "it printed no error";
  const auto fatal = std::ranges::find_if(
      lines, [](const std::string& line) { return line.find("Fatal: ") != std::string::npos; });
  std::string text = lines.front().substr(0, kMaxResticErrorBytes);
  if (fatal != lines.end() && fatal != lines.begin()) {
    text += "; " + fatal->substr(0, kMaxResticErrorBytes);
  }
  return text;
}

}  // namespace

std::vector<std::string> lines_of_output(const std::string& output) {
  std::vector<std::string> lines;
  std::istringstream in(output);
  for (std::string line; std::getline(in, line);) {
    if (!line.empty()) lines.push_back(std::move(line));
  }
  return lines;
}

Restic::Restic(ports::RepositoryAccess access, std::string cache_directory)
    : access_(std::move(access)), cache_directory_(std::move(cache_directory)) {
  std::vector<std::string> names{"TZ"};
  for (char** variable = environ; *variable != nullptr; ++variable) {
    const std::string text = *variable;
    if (!text.starts_with("RESTIC_") && !text.starts_with("AWS_")) continue;
    names.push_back(text.substr(0, text.find('=')));
  }
  for (const std::string& name : names) ::unsetenv(name.c_str());
}

core::Result<ResticOutput> Restic::run(const std::vector<std::string>& arguments,
                                       std::optional<core::Time> timeout) const {
  // A restic that outlived its job could read a volume whose service has started again.
  std::vector<std::string> command{"setpriv", "--pdeathsig", "KILL", "restic"};
  command.insert(command.end(), arguments.begin(), arguments.end());
  RunOptions options{.timeout = timeout.value_or(kResticStallTimeout),
                     .variables = access_.variables,
                     .error_line = ErrorLine::all,
                     .max_output_bytes = kMaxResticOutputBytes,
                     .runs_while_busy = !timeout};
  options.variables.insert(
      options.variables.end(),
      {"RESTIC_REPOSITORY=" + access_.location, "RESTIC_PASSWORD=" + access_.password,
       "RESTIC_CACHE_DIR=" + cache_directory_, "RESTIC_PROGRESS_FPS=0.01", "TZ=UTC"});
  TRY(ProgramResult ran, run_program(command, options));
  using End = ProgramResult::End;
  ResticOutput result{ran.status, std::move(ran.output), std::move(ran.error_line)};
  if (ran.end == End::status_lost) return std::unexpected(ran.error());
  if (ran.end == End::output_limit)
    return core::fail(core::Errc::conflict, "the output of restic exceeds the limit of 64 MiB");
  if (ran.end == End::timeout) {
    return core::fail(
        core::Errc::conflict,
        fmt::format("restic {} on {} {} {}{}", arguments.front(), access_.location,
                    timeout ? "did not finish within" : "made no progress for",
                    core::rounded_duration_text(core::ms_of(options.timeout)),
                    result.errors.empty() ? "" : " (" + restic_error_text(result.errors) + ")"),
        "check the repository's storage and the network to it");
  }
  if (ran.end == End::signal) {
    return core::fail(core::Errc::conflict, fmt::format("restic {} was killed by signal {}",
                                                        arguments.front(), ran.status));
  }
  if (result.status != kProgramNotFound && result.status != kProgramNotExecutable) return result;
  return core::fail(core::Errc::conflict, "restic is not installed",
                    "install it on every node, for example with `apt install restic`");
}

core::Result<std::string> Restic::output_of(const std::vector<std::string>& arguments,
                                            std::optional<core::Time> timeout) const {
  TRY(ResticOutput result, run(arguments, timeout));
  if (result.status != 0) return failure(arguments.front(), result);
  return std::move(result.output);
}

std::unexpected<core::Error> Restic::failure(const std::string& command,
                                             const ResticOutput& result) const {
  return core::fail(core::Errc::conflict,
                    fmt::format("restic {} on {} failed: {}", command, access_.location,
                                restic_error_text(result.errors)));
}

}  // namespace adapters
