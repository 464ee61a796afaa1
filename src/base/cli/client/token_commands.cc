#include "base/cli/client/token_commands.h"

#include <fmt/format.h>

#include <utility>

#include "base/adapters/clock/asio_timers.h"
#include "base/adapters/tls/keys.h"
#include "base/cli/client/admin_call.h"
#include "base/cli/client/admin_table.h"
#include "base/cli/client/client_flags.h"
#include "base/cli/client/stream_client.h"
#include "base/permit/token.h"
#include "base/permit/token_messages.h"

namespace app {
namespace {

constexpr std::size_t kSalt = 32;

/// `path` is the collection of tokens.
using TokenWork = AdminTask(AdminCall& call, std::string path);

/// Each service has its own tokens, and the URL flag selects the service.
std::function<int(const Invocation&)> calls_either_service(TokenWork* work) {
  return [work](const Invocation& invocation) {
    const auto given = invocation.flags.either("api", "admin-endpoint");
    if (!given) return complain(invocation.command, given.error());
    const bool is_of_containers = *given == "api";
    AdminApi api = kStreamAdmin;
    if (is_of_containers) api.name = {kContainerApi.name.flag, kContainerApi.name.listener, true};
    return run_admin(invocation, admin_options(invocation, api), [&](AdminCall& call) {
      return work(call, is_of_containers ? "/v1/access" : "/admin/tokens");
    });
  };
}

core::Result<std::string> token_name(const AdminCall& call) {
  const std::string& name = call.arguments.front();
  const char* rule = permit::broken_name_rule(name);
  if (rule == nullptr) return name;
  return core::fail(core::Errc::invalid, fmt::format("{}: {}", name, rule));
}

/// The secret is created here, and the node receives only its hashes.
AdminTask create_token(AdminCall& call, std::string path) {
  CO_TRY(const std::string name, token_name(call));
  std::vector<permit::Grant> grants;
  for (const std::string& text : call.flags.list("grant")) {
    CO_TRY(permit::Grant grant, permit::parse_grant(text));
    grants.push_back(std::move(grant));
  }
  if (grants.empty()) {
    co_return core::fail(
        core::Errc::invalid,
        "--grant is required, for example --grant read: to allow reading all streams");
  }
  const permit::Claim claim{name, adapters::make_secret()};
  permit::Token token = permit::make_token(name, std::move(grants), claim.secret,
                                           adapters::make_secret().substr(0, kSalt));
  if (call.flags.is_set("expires-in")) {
    CO_TRY(const core::Time lifetime, call.flags.seconds("expires-in", std::chrono::seconds(1)));
    token.expires_at_ms = adapters::AsioTimers().wall_now() +
                          std::chrono::ceil<std::chrono::milliseconds>(lifetime).count();
  }
  const permit::NewAccessToken request{name, permit::fields_of(token)};
  const auto done = co_await call.client.post<http::Done>(path, request);
  if (!done) co_return complain_about(call.command, name, done.error());
  co_return finish(call.command, print(permit::text_of(claim) + "\n"));
}

AdminTask list_tokens(AdminCall& call, std::string path) {
  CO_TRY(const auto list, co_await call.client.get<permit::AccessTokenList>(path));
  co_return call.show(list, list.tokens.empty() ? "" : admin_table(list.json["tokens"]));
}

AdminTask revoke_token(AdminCall& call, std::string path) {
  CO_TRY(const std::string name, token_name(call));
  const auto done = co_await call.client.remove<http::Done>(path + "/" + name);
  co_return done ? kDone : complain_about(call.command, name, done.error());
}

std::vector<FlagSpec> token_flags(std::vector<FlagSpec> own = {}) {
  own.push_back({"api", "URL", "",
                 "URL of a container node's API, to manage that cluster's access tokens instead"});
  return admin_flags(std::move(own));
}

CommandSpec create_command() {
  return {
      .path = "token create",
      .summary = "Create an access token and print it",
      .arguments = {"NAME"},
      .flags = token_flags({{"grant", "RIGHT", "",
                             "Permission to grant: viewer, operator, admin, read:PREFIX, "
                             "append:PREFIX or manage:PREFIX; with = instead of the colon, it "
                             "covers exactly one name (repeatable)",
                             true},
                            without_variable({"expires-in", "DURATION", "",
                                              "Time after which the token expires, from 1s to a "
                                              "year; only for stream clusters (default: never)"})}),
      .examples =
          "  # Create a token that can read all streams under orders/\n"
          "  (umask 077; clouduler token create web --grant read:orders/ >web.token)\n"
          "  # Create a token that can append to one stream for a day\n"
          "  (umask 077; clouduler token create job --grant append=jobs/7 --expires-in 24h "
          ">job.token)\n"
          "  # Create an operator token for a container cluster\n"
          "  clouduler token create ops --grant operator --api http://127.0.0.1:8420\n",
      .run = calls_either_service(create_token),
      .details =
          "The token is printed once, as NAME.SECRET, and cannot be retrieved later. Kafka clients "
          "use NAME as the SASL user name and SECRET as the password. To create a join token for a "
          "container node, use `clouduler node token`."};
}

CommandSpec list_command() {
  return {.path = "token ls",
          .summary = "List access tokens and their grants",
          .arguments = {},
          .flags = token_flags(),
          .examples =
              "  # List the access tokens of the stream cluster\n"
              "  clouduler token ls\n",
          .run = calls_either_service(list_tokens)};
}

CommandSpec remove_command() {
  return {.path = "token rm",
          .summary = "Revoke an access token immediately",
          .arguments = {"NAME"},
          .flags = token_flags(),
          .examples =
              "  # Revoke the token named web\n"
              "  clouduler token rm web\n",
          .run = calls_either_service(revoke_token)};
}

}  // namespace

std::vector<CommandSpec> token_commands() {
  return {create_command(), list_command(), remove_command()};
}

}  // namespace app
