#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <string_view>
#include <utility>

#include "base/cli/client/admin_table.h"
#include "containers/cli/commands.h"
#include "containers/model/api/settings.h"

namespace app {

/// The part of the response to a change that is the same for every group of settings.
struct SettingsRemarks {
  core::Defaulted<api::Strings> notes{};
  core::Defaulted<api::Strings> warnings{};
};

namespace {

constexpr std::array<std::string_view, 4> kSettingGroups{"failover", "volumes", "network",
                                                         "volume_backups"};

/// Those of one group, as `settings set` takes them.
std::string group_text(std::string_view group, const ApiJson& settings) {
  std::string text;
  for (const auto& [name, value] : settings.items()) {
    // The only number in the failover group is its version, which is not a setting.
    if (!value.is_string() && (group != "network" || value.is_structured())) continue;
    text += fmt::format("{}.{}={}\n", group, name,
                        value.is_string() ? value.get<std::string>() : value.dump());
  }
  return text;
}

/// Prints the document, which also has the settings of a newer release.
std::string settings_text(const Reply<api::Settings>& settings) {
  std::string text = group_text(kSettingGroups[0], settings.json);
  for (const std::string_view group : kSettingGroups) {
    if (settings.json.contains(group)) text += group_text(group, settings.json[group]);
  }
  text += warnings_text(settings.warnings);
  return settings.network ? text + warnings_text(settings.network->warnings) : text;
}

/// What the API takes in one change.
struct Change {
  std::string group;
  core::Members<std::string> values;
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
    const bool is_group = std::ranges::count(kSettingGroups, group) > 0;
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
    if (std::ranges::any_of(change.values, [&](const auto& one) { return one.first == name; })) {
      return core::fail(core::Errc::invalid, word + ": the setting is specified more than once");
    }
    change.values.emplace_back(name, word.substr(equals + 1));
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
          .run = shows(kContainerApi, "/v1/settings", settings_text)};
}

AdminTask change_settings(AdminCall& call) {
  CO_TRY(const Change change, change_of(call.arguments));
  CO_TRY(const auto reply,
         co_await call.client.put<SettingsRemarks>("/v1/settings/" + change.group, change.values));
  std::string text = group_text(change.group, reply.json);
  for (const std::string& note : reply.notes) text += "note: " + note + "\n";
  co_return call.show(reply, text + warnings_text(reply.warnings));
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
          .run = calls(kContainerApi, change_settings),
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
