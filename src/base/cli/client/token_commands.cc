#include "base/cli/client/token_commands.h"

#include <fmt/format.h>

#include <utility>

#include "base/adapters/tls/keys.h"
#include "base/cli/client/admin_client.h"
#include "base/cli/client/admin_table.h"
#include "base/cli/client/client_flags.h"
#include "base/cli/client/client_loop.h"
#include "base/cli/client/stream_client.h"
#include "base/permit/token.h"

namespace app {
namespace {

using Json = nlohmann::ordered_json;
constexpr std::size_t kSalt = 32;

/// One question to the node, and what to print if it says yes.
struct Wish {
  std::string command;  // "token create".
  std::string name;     // Empty: of all tokens.
  Endpoints endpoint;
  std::string path;  // Where it has its tokens.
  bool json = false;
  AdminQuestion question;
  std::string done;
};

std::string text_of(const Wish& wish, const Json& answer) {
  if (!wish.done.empty()) return wish.done + "\n";
  if (wish.json) return answer.dump(2) + "\n";
  const Json list = answer.value("tokens", Json::array());
  return list.empty() ? "" : admin_table(list);
}

ports::Task<int> carry_out(ports::asio::any_io_executor executor, Wish wish) {
  StreamClient client(executor, wish.endpoint);
  const auto answer = co_await ask_admin(client, wish.question);
  if (!answer) {
    const std::string about = wish.name.empty() ? "" : wish.name + ": ";
    co_return complain(wish.command, about + answer.error().context, kFailed);
  }
  if (wish.question.removes) co_return kDone;
  co_return finish(wish.command, print(text_of(wish, *answer)));
}

core::Result<Wish> wish_of(const std::string& command, const Invocation& invocation) {
  Wish wish;
  wish.command = command;
  // Each service knows its own, and the address says which one is meant.
  TRY(const std::string given, invocation.flags.either("api", "admin-endpoint"));
  const bool is_of_containers = given == "api";
  TRY(wish.endpoint, endpoints_of(invocation.flags, is_of_containers ? "api" : "admin-endpoint"));
  wish.path = is_of_containers ? "/v1/access" : "/admin/tokens";
  TRY(wish.json, invocation.flags.on("json"));
  if (invocation.arguments.empty()) return wish;
  wish.name = invocation.arguments.front();
  if (const char* rule = permit::broken_name_rule(wish.name); rule != nullptr) {
    return core::fail(core::Errc::invalid, fmt::format("{}: {}", wish.name, rule));
  }
  return wish;
}

int run(const core::Result<Wish>& wish, const std::string& command) {
  if (!wish) return complain(command, wish.error());
  return run_client([&](auto executor) { return carry_out(executor, *wish); });
}

/// The secret is made here, and nobody is told: the node hears by what it will know it.
core::Result<Wish> creation(const Invocation& invocation) {
  TRY(Wish wish, wish_of("token create", invocation));
  std::vector<permit::Grant> grants;
  for (const std::string& text : invocation.flags.list("grant")) {
    TRY(permit::Grant grant, permit::parse_grant(text));
    grants.push_back(std::move(grant));
  }
  if (grants.empty()) {
    return core::fail(
        core::Errc::invalid,
        "--grant is required, for example --grant read: to allow reading all streams");
  }
  const permit::Claim claim{wish.name, adapters::make_secret()};
  const permit::Token token = permit::make_token(wish.name, std::move(grants), claim.secret,
                                                 adapters::make_secret().substr(0, kSalt));
  wish.question = {.target = wish.path,
                   .body = Json{{"name", wish.name}, {"fields", permit::fields_of(token)}}};
  wish.done = permit::text_of(claim);
  return wish;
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
                             "append:PREFIX or manage:PREFIX (repeatable)",
                             true}}),
      .examples =
          "  # Create a token that can read all streams under orders/\n"
          "  (umask 077; clouduler token create web --grant read:orders/ >web.token)\n"
          "  # Create an operator token for a container cluster\n"
          "  clouduler token create ops --grant operator --api http://127.0.0.1:8420\n",
      .run = [](const Invocation& invocation) { return run(creation(invocation), "token create"); },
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
          .run = [](const Invocation& invocation) {
            auto wish = wish_of("token ls", invocation);
            if (wish) wish->question.target = wish->path;
            return run(wish, "token ls");
          }};
}

CommandSpec remove_command() {
  return {.path = "token rm",
          .summary = "Revoke an access token immediately",
          .arguments = {"NAME"},
          .flags = token_flags(),
          .examples =
              "  # Revoke the token named web\n"
              "  clouduler token rm web\n",
          .run = [](const Invocation& invocation) {
            auto wish = wish_of("token rm", invocation);
            if (wish) {
              wish->question.target = wish->path + "/" + wish->name;
              wish->question.removes = true;
            }
            return run(wish, "token rm");
          }};
}

}  // namespace

std::vector<CommandSpec> token_commands() {
  return {create_command(), list_command(), remove_command()};
}

}  // namespace app
