#include <fmt/format.h>

#include <string_view>
#include <utility>

#include "app/admin_table.h"
#include "app/container/commands.h"

namespace app {
namespace {

constexpr std::string_view kFailover = "failover.";
constexpr const char* kTarget = "/v1/settings/failover";

/// As `settings set` takes them, with the warnings below.
std::string settings_text(const ApiJson& answer) {
  std::string text;
  for (const auto& [name, value] : answer.items()) {
    if (value.is_string())
      text += fmt::format("{}{}={}\n", kFailover, name, value.get<std::string>());
  }
  return text + warnings_text(answer);
}

/// `failover.node_timeout=20s` ... as the API takes them.
core::Result<ApiJson> settings_of(const std::vector<std::string>& words) {
  ApiJson body = ApiJson::object();
  for (const std::string& word : words) {
    const std::size_t equals = word.find('=');
    if (!word.starts_with(kFailover) || equals == std::string::npos) {
      return core::fail(core::Errc::invalid,
                        word + ": must be a setting and its value: failover.node_timeout=20s");
    }
    const std::string name = word.substr(kFailover.size(), equals - kFailover.size());
    if (body.contains(name)) return core::fail(core::Errc::invalid, word + ": it is given twice");
    body[name] = word.substr(equals + 1);
  }
  return body;
}

CommandSpec get_command() {
  return {.path = "settings get",
          .summary = "Print the cluster's settings, and what is risky about them",
          .arguments = {},
          .flags = api_flags(),
          .examples = "  clouduler settings get\n",
          .run = [](const Invocation& invocation) {
            return ask_api(invocation, "settings get", {.target = kTarget}, settings_text);
          }};
}

CommandSpec set_command() {
  return {
      .path = "settings set",
      .summary = "Change settings of the whole cluster, all of them or none, at once",
      .arguments = {"SETTING..."},
      .flags = api_flags(),
      .examples =
          "  clouduler settings set failover.node_timeout=20s failover.fence_timeout=10s\n"
          "      probe_interval < fence_timeout < node_timeout, and stop_grace from 1ms to 10m\n"
          "  clouduler settings set failover.handover=prompt\n"
          "      what writes to a replicated drive starts elsewhere without waiting until the\n"
          "      old copy must have stopped: two may write for a while\n",
      .run = [](const Invocation& invocation) {
        const auto body = settings_of(invocation.arguments);
        if (!body) return complain("settings set", body.error());
        return ask_api(invocation, "settings set",
                       {.method = core::HttpMethod::put, .target = kTarget, .body = *body},
                       settings_text);
      }};
}

}  // namespace

std::vector<CommandSpec> settings_commands() {
  return {get_command(), set_command()};
}

}  // namespace app
