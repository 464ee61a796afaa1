#include <fmt/format.h>

#include <cstdlib>
#include <iterator>

#include "base/adapters/files/whole_file.h"
#include "base/cli/client/client_flags.h"
#include "base/cli/printable.h"
#include "base/cli/server/log_lines.h"
#include "containers/cli/daemon/config_file.h"
#include "main/command_line.h"
#include "main/doctor/checks.h"
#include "main/doctor/environment_file.h"
#include "main/doctor/machine.h"

namespace app {
namespace {

using doctor::Findings;
using doctor::Status;

// As in packaging/clouduler.service, where the later file wins.
constexpr const char* kServiceEnvironment[] = {"/etc/clouduler/clouduler.env",
                                               "/etc/clouduler.env"};
constexpr const char* kServiceDataDir = "/var/lib/clouduler/data";

/// Sets the file's variables unless they are set, because libpq and the S3 client read theirs from
/// the environment. False: the file does not exist.
core::Result<bool> load_environment_file(const std::string& path) {
  TRY(const auto text, adapters::read_file(path));
  if (!text) return false;
  for (const auto& [name, value] : doctor::parse_environment_file(*text)) {
    ::setenv(name.c_str(), value.c_str(), 0);
  }
  return true;
}

/// Returns the files that it has read.
core::Result<std::vector<std::string>> load_environment(const Flags& flags) {
  std::vector<std::string> files;
  if (flags.is_set("env-file")) {
    TRY(const bool exists, load_environment_file(flags.text("env-file")));
    if (!exists) return flags.refuse("env-file", "the file does not exist");
    return std::vector{flags.text("env-file")};
  }
  for (auto file = std::rbegin(kServiceEnvironment); file != std::rend(kServiceEnvironment);
       ++file) {
    TRY(const bool exists, load_environment_file(*file));
    if (exists) files.emplace_back(*file);
  }
  if (!files.empty()) ::setenv("CLOUDULER_DATA_DIR", kServiceDataDir, 0);
  return files;
}

Findings check_streams(const Flags& flags) {
  const char* check = "stream configuration";
  const auto files = load_environment(flags);
  if (!files) {
    return {{check, flags.is_set("env-file") ? Status::fail : Status::warn, files.error().context,
             "run this as root, or name a readable file with --env-file"}};
  }
  std::map<std::string, std::string> typed;
  for (const FlagSpec& flag : serve_flags()) {
    if (flags.is_typed(flag.name)) typed[flag.name] = flags.text(flag.name);
  }
  const auto options = parse_serve_options(Flags(serve_flags(), typed, process_variable));
  if (!options) {
    return {{check, Status::fail, options.error().context,
             "correct that setting; see clouduler serve --help"}};
  }
  Findings findings = doctor::check_stream_node(*options);
  findings.insert(findings.begin(),
                  {check, Status::ok,
                   files->empty() ? std::string("from flags and the environment")
                                  : fmt::format("from flags, the environment and {}",
                                                fmt::join(*files, " and "))});
  return findings;
}

int run_doctor(const Invocation& invocation) {
  const std::string& service = invocation.arguments.at(0);
  if (!service.empty() && service != "streams" && service != "containers") {
    return complain("doctor", "unknown service " + service + ": use streams or containers", kUsage);
  }
  const Flags& flags = invocation.flags;
  const auto is_json = flags.on("json");
  if (!is_json) return complain("doctor", is_json.error());
  start_log("error");

  Findings findings{doctor::judge_clock(doctor::is_clock_synchronized())};
  const auto add = [&findings](const Findings& more) {
    findings.insert(findings.end(), more.begin(), more.end());
  };
  if (service != "containers") add(check_streams(flags));
  if (service != "streams") {
    add(doctor::check_container_node(find_config(flags), service == "containers"));
  }
  const int status = finish(
      "doctor", print(*is_json ? doctor::as_json(findings) : printable(doctor::as_text(findings))));
  return doctor::has_failure(findings) ? kFailed : status;
}

}  // namespace

CommandSpec doctor_command() {
  std::vector<FlagSpec> flags{
      config_flag(),
      {"env-file", "FILE", "",
       "The stream node's systemd environment file (default: /etc/clouduler/clouduler.env)"},
      {"json", "", "", "Print the result as JSON, for scripts"}};
  flags.insert(flags.end(), serve_flags().begin(), serve_flags().end());
  return {.path = "doctor",
          .summary = "Check whether this machine can run a node",
          .arguments = {"SERVICE?"},
          .flags = std::move(flags),
          .examples =
              "  # Check this machine for both services\n"
              "  clouduler doctor\n"
              "  # Check a container node's configuration\n"
              "  clouduler doctor containers --config clouduler.yaml\n"
              "  # Check the database and bucket of a stream cluster\n"
              "  clouduler doctor streams --meta-url postgres://db/app --storage s3://records\n",
          .run = run_doctor,
          .details =
              "SERVICE is streams or containers; without it, both are checked. The command accepts "
              "the options of `clouduler serve`, prints a remedy for each problem, and exits with "
              "1 if a check fails."};
}

}  // namespace app
