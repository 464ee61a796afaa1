#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "base/cli/client/admin_table.h"
#include "containers/cli/commands.h"

namespace app {
namespace {

/// Those of one group, as `settings set` takes them.
std::string group_text(const std::string& group, const ApiJson& settings) {
  std::string text;
  for (const auto& [name, value] : settings.items()) {
    // The only number in the failover group is its version, which is not a setting.
    if (!value.is_string() && (group != "network" || value.is_structured())) continue;
    text += fmt::format("{}.{}={}\n", group, name,
                        value.is_string() ? value.get<std::string>() : value.dump());
  }
  return text;
}

std::string settings_text(const ApiJson& answer) {
  const ApiJson network = answer.value("network", ApiJson::object());  // Earlier releases: none.
  return group_text("failover", answer) + group_text("volumes", answer["volumes"]) +
         group_text("network", network) +
         group_text("volume_backups", answer.value("volume_backups", ApiJson::object())) +
         warnings_text(answer) + warnings_text(network);
}

std::string notes_text(const ApiJson& response) {
  std::string text;
  for (const ApiJson& note : response.value("notes", ApiJson::array())) {
    text += "note: " + note.get<std::string>() + "\n";
  }
  return text;
}

/// What the API takes in one change.
struct Change {
  std::string group;
  ApiJson body = ApiJson::object();
};

/// `failover.node_timeout=20s` ..., or one setting as `failover.node_timeout 20s`.
core::Result<Change> change_of(std::vector<std::string> words) {
  if (words.size() == 2 && (words[0] + words[1]).find('=') == std::string::npos) {
    words = {words[0] + "=" + words[1]};
  }
  Change change;
  for (const std::string& word : words) {
    const std::size_t dot = word.find('.');
    const std::size_t equals = word.find('=');
    const std::string group = word.substr(0, dot);
    const bool is_group = group == "failover" || group == "volumes" || group == "network" ||
                          group == "volume_backups";
    if (!is_group || equals == std::string::npos) {
      return core::fail(
          core::Errc::invalid,
          word +
              ": expected NAME=VALUE for a failover, network, volumes or volume_backups "
              "setting, such as failover.node_timeout=20s");
    }
    if (!change.group.empty() && change.group != group) {
      return core::fail(core::Errc::invalid,
                        fmt::format("{}: {} and {} settings cannot be changed together; use one "
                                    "command for each group",
                                    word, change.group, group));
    }
    if (std::ranges::any_of(word, [](unsigned char c) { return c >= 0x80; })) {
      return core::fail(core::Errc::invalid,
                        word + ": a setting may contain only ASCII characters");
    }
    change.group = group;
    const std::string name = word.substr(dot + 1, equals - dot - 1);
    if (change.body.contains(name)) {
      return core::fail(core::Errc::invalid, word + ": the setting is specified more than once");
    }
    change.body[name] = word.substr(equals + 1);
  }
  return change;
}

CommandSpec get_command() {
  return {.path = "settings get",
          .summary = "Show the cluster's settings and warn about risky values",
          .arguments = {},
          .flags = api_flags(),
          .examples =
              "  # Show all settings\n"
              "  clouduler settings get\n",
          .run = shows(kContainerApi, {.target = "/v1/settings"}, settings_text)};
}

CommandSpec set_command() {
  return {.path = "settings set",
          .summary = "Change one or more cluster settings atomically",
          .arguments = {"SETTING..."},
          .flags = api_flags(),
          .examples =
              "  # Fail over after a node has been unresponsive for 20 seconds\n"
              "  clouduler settings set failover.node_timeout=20s failover.fence_timeout=10s\n"
              "  # Store the named volumes of new stacks on the drive named shared\n"
              "  clouduler settings set volumes.default_drive=shared\n"
              "  # Turn on the cluster network after an upgrade, and publish ports on every node\n"
              "  clouduler settings set network.enabled=true network.port_mode=ingress\n",
          .run =
              [](const Invocation& invocation) {
                const auto change = change_of(invocation.arguments);
                if (!change) return complain("settings set", change.error());
                return show_response(invocation, kContainerApi,
                                     {.method = core::HttpMethod::put,
                                      .target = "/v1/settings/" + change->group,
                                      .body = change->body},
                                     [&](const ApiJson& answer) {
                                       return group_text(change->group, answer) +
                                              notes_text(answer) + warnings_text(answer);
                                     });
              },
          .details =
              "Each SETTING is NAME=VALUE; a single one may also be given as NAME VALUE. "
              "The failover settings must satisfy probe_interval < fence_timeout < node_timeout, "
              "and stop_grace must be from 1ms to 10m. With failover.handover=prompt, a service "
              "that writes to a replicated drive restarts elsewhere without waiting for its old "
              "container to stop, so two copies may write at the same time."};
}

}  // namespace

std::vector<CommandSpec> settings_commands() {
  return {get_command(), set_command()};
}

}  // namespace app
