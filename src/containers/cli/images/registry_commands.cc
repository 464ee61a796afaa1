#include <fmt/format.h>

#include <utility>

#include "base/cli/client/admin_table.h"
#include "base/cli/tell.h"
#include "base/cli/terminal.h"
#include "containers/cli/commands.h"
#include "containers/cli/exec/exec_streams.h"
#include "containers/model/api/images.h"
#include "containers/model/registry/registry_name.h"

namespace app {
namespace {

core::Result<std::string> registry_target(const std::vector<std::string>& arguments) {
  const bool is_named = !arguments.empty() && !arguments[0].empty();
  TRY(const std::string registry,
      container::registry_name(is_named ? arguments[0] : container::kDockerHubRegistry));
  return "/v1/registries/" + escaped(registry);
}

core::Result<std::string> read_password(const Flags& flags) {
  TRY(const bool is_piped, flags.on("password-stdin"));
  if (is_piped && flags.is_typed("password")) {
    return core::fail(core::Errc::invalid,
                      "--password and --password-stdin cannot be used together");
  }
  if (is_piped) {
    TRY(std::string password, read_text("-"));
    if (password.ends_with('\n')) password.pop_back();
    if (password.ends_with('\r')) password.pop_back();
    return password;
  }
  if (flags.is_typed("password")) {
    tell("warning: other users of this machine can see --password; use --password-stdin\n");
  }
  if (flags.is_set("password")) return flags.text("password");
  auto typed = ask_secret("Password: ");
  if (typed) return typed;
  return core::fail(core::Errc::invalid,
                    "cannot prompt for the password without a terminal; use --password-stdin");
}

core::Result<api::NewRegistryLogin> login_request(const Flags& flags) {
  if (!flags.is_set("username")) return core::fail(core::Errc::invalid, "--username is required");
  TRY(std::string password, read_password(flags));
  api::NewRegistryLogin request{.username = flags.text("username"),
                                .password = std::move(password)};
  if (is_valid_utf8(core::json_of(request))) return request;
  return core::fail(core::Errc::invalid, "the username and the password must be valid UTF-8");
}

AdminTask send_login(AdminCall& call, std::string target, api::NewRegistryLogin request) {
  CO_TRY(const auto login, co_await call.client.put<api::RegistryLogin>(target, request));
  co_return call.show(
      login, fmt::format("the cluster is logged in to {} as {}\n", login.registry, login.username));
}

int registry_login(const Invocation& invocation) {
  const auto target = registry_target(invocation.arguments);
  if (!target) return complain(invocation.command, target.error());
  const auto request = login_request(invocation.flags);
  if (!request) return complain(invocation.command, request.error());
  return run_admin(invocation, admin_options(invocation, kContainerApi),
                   [&](AdminCall& call) { return send_login(call, *target, *request); });
}

AdminTask registry_logout(AdminCall& call) {
  CO_TRY(const std::string target, registry_target(call.arguments));
  CO_TRY(const auto logout, co_await call.client.remove<api::RegistryLogout>(target));
  co_return call.show(logout, fmt::format("the cluster is logged out of {}\n", logout.registry));
}

std::string registry_table(const Reply<api::RegistryLoginList>& list) {
  return table_of(list.json["registries"], {"registry", "username", "changed_at"});
}

CommandSpec registry_login_command() {
  return {.path = "registry login",
          .summary = "Log all nodes in to an image registry",
          .arguments = {"SERVER?"},
          .flags = api_flags({{.name = "username",
                               .value = "NAME",
                               .fallback = "",
                               .help = "User name at the registry",
                               .letter = 'u'},
                              {.name = "password",
                               .value = "PASSWORD",
                               .fallback = "",
                               .help = "Password or access token; other local users can see it",
                               .letter = 'p'},
                              {"password-stdin", "", "", "Read the password from stdin"}}),
          .examples =
              "  # Log in with a token from a file\n"
              "  clouduler registry login ghcr.io -u ann --password-stdin < token.txt\n",
          .run = registry_login,
          .details =
              "SERVER defaults to Docker Hub. The login is checked with the registry and stored "
              "encrypted. Without a password flag, the command prompts for the password."};
}

}  // namespace

std::vector<CommandSpec> registry_commands() {
  return {registry_login_command(),
          {.path = "registry logout",
           .summary = "Remove the cluster's login for an image registry",
           .arguments = {"SERVER?"},
           .flags = api_flags(),
           .examples = "  # Log out of ghcr.io\n"
                       "  clouduler registry logout ghcr.io\n",
           .run = calls(kContainerApi, registry_logout),
           .details = "SERVER defaults to Docker Hub."},
          {.path = "registry ls",
           .summary = "List the cluster's registry logins, without passwords",
           .arguments = {},
           .flags = api_flags(),
           .examples = "  # List the logins\n"
                       "  clouduler registry ls\n",
           .run = shows(kContainerApi, "/v1/registries", registry_table)}};
}

}  // namespace app
