#include <fmt/format.h>

#include <utility>

#include "base/cli/client/admin_table.h"
#include "base/cli/tell.h"
#include "base/cli/terminal.h"
#include "containers/cli/commands.h"
#include "containers/model/registry/registry_name.h"

namespace app {
namespace {

core::Result<std::string> registry_target(const Invocation& invocation) {
  const bool is_named = !invocation.arguments.empty() && !invocation.arguments[0].empty();
  TRY(const std::string registry,
      container::registry_name(is_named ? invocation.arguments[0] : container::kDockerHubRegistry));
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

core::Result<ApiRequest> login_request(const Invocation& invocation) {
  TRY(std::string target, registry_target(invocation));
  if (!invocation.flags.is_set("username")) {
    return core::fail(core::Errc::invalid, "--username is required");
  }
  TRY(const std::string password, read_password(invocation.flags));
  ApiJson body{{"username", invocation.flags.text("username")}, {"password", password}};
  // The two error handlers give different results only for invalid UTF-8.
  if (body.dump(-1, ' ', false, ApiJson::error_handler_t::ignore) !=
      body.dump(-1, ' ', false, ApiJson::error_handler_t::replace)) {
    return core::fail(core::Errc::invalid, "the username and the password must be valid UTF-8");
  }
  return ApiRequest{
      .method = core::HttpMethod::put, .target = std::move(target), .body = std::move(body)};
}

int registry_login(const Invocation& invocation) {
  const auto request = login_request(invocation);
  if (!request) return complain("registry login", request.error());
  return show_response(invocation, kContainerApi, *request, [](const ApiJson& login) {
    return fmt::format("the cluster is logged in to {} as {}\n", login.value("registry", ""),
                       login.value("username", ""));
  });
}

int registry_logout(const Invocation& invocation) {
  const auto target = registry_target(invocation);
  if (!target) return complain("registry logout", target.error());
  return show_response(
      invocation, kContainerApi, {.method = core::HttpMethod::remove, .target = *target},
      [](const ApiJson& login) {
        return fmt::format("the cluster is logged out of {}\n", login.value("registry", ""));
      });
}

int registry_ls(const Invocation& invocation) {
  return show_response(
      invocation, kContainerApi, {.target = "/v1/registries"}, [](const ApiJson& list) {
        return table_of(list["registries"], {"registry", "username", "changed_at"});
      });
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
           .run = registry_logout,
           .details = "SERVER defaults to Docker Hub."},
          {.path = "registry ls",
           .summary = "List the cluster's registry logins, without passwords",
           .arguments = {},
           .flags = api_flags(),
           .examples = "  # List the logins\n"
                       "  clouduler registry ls\n",
           .run = registry_ls}};
}

}  // namespace app
