#include <fmt/format.h>

#include <utility>

#include "base/cli/client/admin_table.h"
#include "base/cli/terminal.h"
#include "base/core/encoding/base64.h"
#include "containers/cli/commands.h"
#include "containers/model/api/settings.h"

namespace app {
namespace {

/// `config` or `secret`: the commands are the same.
std::string file_target(const std::string& kind, const std::string& name) {
  return fmt::format("/v1/{}s/{}", kind, escaped(name));
}

AdminTask put_kept_file(AdminCall& call, std::string kind, bool is_new) {
  const std::string& name = call.arguments.at(0);
  CO_TRY(const std::string text, read_text(call.arguments.at(1)));
  const api::FileContent content{.base64 = core::to_base64(text)};
  const std::string target = file_target(kind, name);
  auto sending = is_new ? call.client.post<api::FileResult>(target, content)
                        : call.client.put<api::FileResult>(target, content);
  CO_TRY(const auto file, co_await std::move(sending));
  co_return call.show(
      file, fmt::format("{} {} is at version {}\n", kind, name, file.version.value_or(0)));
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
          .run = calls(kContainerApi, [kind, is_new](AdminCall& call) {
            return put_kept_file(call, kind, is_new);
          })};
}

std::string file_table(const std::vector<api::File>& files) {
  return table_of(core::json_of(files), {"name", "version", "changed_at", "used_by"});
}

std::string config_table(const Reply<api::ConfigList>& list) {
  return file_table(list.configs);
}

std::string secret_table(const Reply<api::SecretList>& list) {
  return file_table(list.secrets);
}

CommandSpec ls_command(const std::string& kind) {
  return {.path = kind + " ls",
          .summary = fmt::format("List {}s and the stacks that use them", kind),
          .arguments = {},
          .flags = api_flags(),
          .examples = fmt::format("  # List all {0}s in the cluster\n"
                                  "  clouduler {0} ls\n",
                                  kind),
          .run = kind == "secret" ? shows(kContainerApi, "/v1/secrets", secret_table)
                                  : shows(kContainerApi, "/v1/configs", config_table)};
}

AdminTask inspect_kept_file(AdminCall& call, std::string kind) {
  CO_TRY(const auto file,
         co_await call.client.get<api::File>(file_target(kind, call.arguments.at(0))));
  if (kind == "secret") co_return call.show(file, admin_table(file.json));
  co_return call.show(file, core::decode_base64(file.base64.value_or("")).value_or(""));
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
          .run = calls(kContainerApi,
                       [kind](AdminCall& call) { return inspect_kept_file(call, kind); })};
}

AdminTask remove_kept_file(AdminCall& call, std::string kind) {
  const std::string& name = call.arguments.at(0);
  CO_TRY(const auto file, co_await call.client.remove<api::Removed>(file_target(kind, name)));
  co_return call.show(file, fmt::format("{} {} is removed\n", kind, name));
}

CommandSpec rm_command(const std::string& kind) {
  return {.path = kind + " rm",
          .summary = fmt::format("Remove a {} that no stack uses", kind),
          .arguments = {"NAME"},
          .flags = api_flags(),
          .examples = fmt::format("  # Remove the {0} named site\n"
                                  "  clouduler {0} rm site\n",
                                  kind),
          .run = calls(kContainerApi,
                       [kind](AdminCall& call) { return remove_kept_file(call, kind); })};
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
