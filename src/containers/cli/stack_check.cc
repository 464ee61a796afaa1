#include <fmt/format.h>

#include <nlohmann/json.hpp>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "base/cli/client/client_flags.h"
#include "base/cli/command.h"
#include "containers/cli/commands.h"
#include "containers/cli/compose_folder.h"
#include "containers/cli/compose_search.h"

namespace app {
namespace {

using container::compose::AppliesTo;
using container::compose::Message;
using container::compose::Severity;
using Json = nlohmann::ordered_json;

constexpr const char* kCheckCommand = "stack check";
constexpr const char* kAnyStackName = "stack";  // The real name is chosen by `stack deploy`.

/// What was found in the files so far.
struct Findings {
  int files = 0;
  int refused = 0;  // Files with errors.
  int warnings = 0;
  Json json = Json::array();
};

const char* applies_to_name(AppliesTo applies_to) {
  switch (applies_to) {
    case AppliesTo::cluster_network: return "cluster_network";
    case AppliesTo::single_node_networks: return "single_node_networks";
    case AppliesTo::host_ports: return "host_ports";
    case AppliesTo::several_nodes: return "several_nodes";
    case AppliesTo::unplaced_paths: return "several_nodes";
    default: return "any_network";
  }
}

Json json_of(const ComposeProject& project, const Message& message) {
  return {{"severity", message.severity == Severity::error ? "error" : "warning"},
          {"file", project.file_of(message)},
          {"line", message.line},
          {"column", message.column},
          {"path", message.path},
          {"text", message.text},
          {"applies_to", applies_to_name(message.applies_to)}};
}

/// One line in place of the warnings that do not apply with a new cluster's network settings.
std::string cluster_network_note(const std::string& file, const std::set<int>& lines) {
  if (lines.empty()) return "";
  return fmt::format(
      "{}: note: the file relies on the cluster network ({} {}); --json lists the warnings for "
      "single-node networks and host ports\n",
      file, lines.size() == 1 ? "line" : "lines", fmt::join(lines, ", "));
}

void warn_of_outside_files(ComposeProject& project) {
  for (const std::string& path : project.files.outside()) {
    project.parsed.messages.push_back(
        {Severity::warning, 0, 0, "",
         path + " is outside the project directory, so the deploy needs --allow-outside"});
  }
}

/// Adds what is said of one file; returns it as lines.
core::Result<std::string> check_project(ComposeOptions options, Findings& findings) {
  const bool is_allowed = std::exchange(options.allows_outside, true);
  TRY(ComposeProject project, load_compose_project(std::move(options), kAnyStackName));
  if (!is_allowed) warn_of_outside_files(project);
  const std::string& file = project.file;
  const auto& parsed = project.parsed;
  std::string lines;
  Json messages = Json::array();
  std::set<int> network_lines;
  for (const Message& message : parsed.messages) {
    if (message.applies_to == AppliesTo::without_groups) continue;
    messages.push_back(json_of(project, message));
    if (message.applies_to == AppliesTo::several_nodes ||
        message.applies_to == AppliesTo::unplaced_paths) {
      continue;
    }
    if (message.applies_to == AppliesTo::single_node_networks ||
        message.applies_to == AppliesTo::host_ports) {
      if (message.file.empty()) network_lines.insert(message.line);
      continue;
    }
    lines += project.line_of(message);
    if (message.severity == Severity::warning) ++findings.warnings;
  }
  lines += cluster_network_note(file, network_lines);
  ++findings.files;
  if (parsed.has_errors()) ++findings.refused;
  findings.json.push_back(
      {{"file", file}, {"supported", !parsed.has_errors()}, {"messages", std::move(messages)}});
  return lines;
}

core::Result<void> check_places(const Invocation& invocation, bool as_json, Findings& findings) {
  TRY(ComposeOptions options, compose_options(invocation.flags));
  TRY(options.allows_outside, invocation.flags.on("allow-outside"));
  const auto check_and_print = [&]() -> core::Result<void> {
    TRY(const std::string lines, check_project(options, findings));
    return as_json ? core::Result<void>() : print(lines);
  };
  if (invocation.arguments.empty() || invocation.flags.is_typed("compose-file")) {
    TRY_VOID(check_and_print());
  }
  for (const std::string& place : invocation.arguments) {
    TRY(const auto files, find_compose_files(place));
    for (const std::string& file : files) {
      options.files = {file};
      TRY_VOID(check_and_print());
    }
  }
  if (as_json) {
    return print(
        Json{{"files", findings.json}}.dump(2, ' ', false, Json::error_handler_t::replace) + "\n");
  }
  return print(fmt::format("{} of {} compose files are supported, with {} warnings\n",
                           findings.files - findings.refused, findings.files, findings.warnings));
}

int check(const Invocation& invocation) {
  const auto as_json = invocation.flags.on("json");
  if (!as_json) return complain(kCheckCommand, as_json.error());
  Findings findings;
  const auto checked = check_places(invocation, *as_json, findings);
  if (!checked && checked.error().code != core::Errc::conflict) {
    return complain(kCheckCommand, checked.error().context, kUsage);
  }
  return findings.refused > 0 ? kFailed : kDone;
}

}  // namespace

CommandSpec stack_check_command() {
  std::vector<FlagSpec> flags = compose_flags();
  flags.push_back(allow_outside_flag());
  flags.push_back({"json", "", "", "Print one JSON object instead of lines"});
  return {.path = kCheckCommand,
          .summary = "Check compose files for unsupported features, without a cluster",
          .arguments = {"PATH...?"},
          .flags = std::move(flags),
          .examples =
              "  # Check one file\n"
              "  clouduler stack check compose.yaml\n"
              "  # Check all compose files in a directory\n"
              "  clouduler stack check ~/stacks\n"
              "  # Include the services of all profiles\n"
              "  clouduler stack check --profile '*' compose.yaml\n",
          .run = check,
          .details =
              "Each file in PATH is checked by itself. Without PATH, the command checks the files "
              "that `stack deploy` would merge. The exit status is 0 if every file can be "
              "deployed, 1 if any file cannot, and 2 if "
              "a file is missing or unreadable."};
}

}  // namespace app
