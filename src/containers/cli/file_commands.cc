#include <fmt/format.h>

#include <utility>

#include "base/cli/client/admin_table.h"
#include "base/cli/terminal.h"
#include "base/core/encoding/base64.h"
#include "containers/cli/commands.h"

namespace app {
namespace {

using core::HttpMethod;

/// `config` or `secret`: the commands are the same.
std::string file_target(const std::string& kind, const std::string& name) {
  return fmt::format("/v1/{}s/{}", kind, escaped(name));
}

CommandSpec put_command(const std::string& kind, bool is_new) {
  const std::string command = kind + (is_new ? " create" : " update");
  const std::string example =
      is_new
          ? fmt::format(
                "  # Store a file that stacks can use with `{1}s: {{site: {{external: true}}}}`\n"
                "  clouduler {0} site ./site.conf\n",
                command, kind)
          : fmt::format(
                "  # Replace the content, and restart the services that use it\n"
                "  clouduler {} site ./site.conf\n",
                command);
  return {.path = command,
          .summary = is_new ? fmt::format("Create a {} from a file (- for stdin)", kind)
                            : fmt::format("Update a {} and restart the services that use it", kind),
          .arguments = {"NAME", "FILE"},
          .flags = api_flags(),
          .examples = example,
          .run = [kind, command, is_new](const Invocation& invocation) {
            const std::string name = invocation.arguments.at(0);
            const auto text = read_text(invocation.arguments.at(1));
            if (!text) return complain(command, text.error());
            std::string coded;
            core::append_base64(*text, coded);
            return show_response(invocation, kContainerApi,
                                 {.method = is_new ? HttpMethod::post : HttpMethod::put,
                                  .target = file_target(kind, name),
                                  .body = {{"base64", std::move(coded)}}},
                                 [&](const ApiJson& answer) {
                                   return fmt::format("{} {} is at version {}\n", kind, name,
                                                      answer["version"].get<std::uint64_t>());
                                 });
          }};
}

CommandSpec ls_command(const std::string& kind) {
  return {.path = kind + " ls",
          .summary = fmt::format("List {}s and the stacks that use them", kind),
          .arguments = {},
          .flags = api_flags(),
          .examples = fmt::format("  # List all {0}s in the cluster\n"
                                  "  clouduler {0} ls\n",
                                  kind),
          .run = [kind](const Invocation& invocation) {
            return show_response(
                invocation, kContainerApi, {.target = fmt::format("/v1/{}s", kind)},
                [&](const ApiJson& answer) {
                  return table_of(answer[kind + "s"], {"name", "version", "changed_at", "used_by"});
                });
          }};
}

CommandSpec inspect_command(const std::string& kind) {
  const bool is_secret = kind == "secret";
  return {.path = kind + " inspect",
          .summary = is_secret ? "Show a secret's metadata, but never its content"
                               : "Print a config's content",
          .arguments = {"NAME"},
          .flags = api_flags(),
          .examples = fmt::format("  # Inspect the {0} named site\n"
                                  "  clouduler {0} inspect site\n",
                                  kind),
          .run = [kind, is_secret](const Invocation& invocation) {
            return show_response(
                invocation, kContainerApi,
                {.target = file_target(kind, invocation.arguments.at(0))},
                [&](const ApiJson& answer) {
                  if (is_secret) return admin_table(answer);
                  return core::decode_base64(answer["base64"].get<std::string>()).value_or("");
                });
          }};
}

CommandSpec rm_command(const std::string& kind) {
  return {.path = kind + " rm",
          .summary = fmt::format("Remove a {} that no stack uses", kind),
          .arguments = {"NAME"},
          .flags = api_flags(),
          .examples = fmt::format("  # Remove the {0} named site\n"
                                  "  clouduler {0} rm site\n",
                                  kind),
          .run = [kind](const Invocation& invocation) {
            const std::string name = invocation.arguments.at(0);
            return show_response(
                invocation, kContainerApi,
                {.method = HttpMethod::remove, .target = file_target(kind, name)},
                [&](const ApiJson&) { return fmt::format("{} {} is removed\n", kind, name); });
          }};
}

}  // namespace

std::vector<CommandSpec> file_commands() {
  std::vector<CommandSpec> commands;
  for (const char* kind : {"config", "secret"}) {
    commands.push_back(put_command(kind, true));
    commands.push_back(put_command(kind, false));
    commands.push_back(ls_command(kind));
    commands.push_back(inspect_command(kind));
    commands.push_back(rm_command(kind));
  }
  return commands;
}

}  // namespace app
