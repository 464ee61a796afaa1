#include <fmt/format.h>

#include <utility>

#include "base/cli/client/admin_table.h"
#include "base/cli/client/client_loop.h"
#include "base/cli/tell.h"
#include "containers/adapters/git/git_worker.h"
#include "containers/adapters/identity/recovery_key.h"
#include "containers/cli/commands.h"
#include "containers/cli/git_flags.h"
#include "containers/cli/recovery.h"

namespace app {
namespace {

using core::HttpMethod;

constexpr const char* kTarget = "/v1/backup";

// ---- recovery-key create
// -------------------------------------------------------------------------

/// The word is printed once the cluster has its other half, and is nowhere else.
ports::Task<int> run_create(ports::asio::any_io_executor executor, ApiWish wish,
                            std::string secret) {
  ApiClient client(std::move(executor), wish.nodes);
  ApiJson body{{"public_key", adapters::recovery_public_key(secret)}};
  auto answer = co_await client.change(HttpMethod::put, "/v1/recovery-key", std::move(body));
  if (!answer) co_return complain(wish.command, answer.error());
  const std::string word = adapters::recovery_word(secret);
  (*answer)["recovery_key"] = word;
  const int status = show(wish, *answer, [&](const ApiJson&) { return word + "\n"; });
  if (status == kDone) {
    tell(
        "This opens every secret of the cluster, and is shown only now: keep it where none of "
        "its machines is.\n");
  }
  co_return status;
}

int create_key(const Invocation& invocation) {
  const std::string command = "recovery-key create";
  const auto wish = api_wish(command, invocation.flags);
  if (!wish) return complain(command, wish.error());
  const bool is_known = invocation.flags.is_set("recovery-key-file");
  const auto secret = is_known ? read_recovery_secret(invocation.flags.text("recovery-key-file"))
                               : adapters::make_recovery_secret();
  if (!secret) return complain(command, secret.error());
  return run_client([&](auto executor) { return run_create(executor, *wish, *secret); });
}

CommandSpec create_key_command() {
  return {.path = "recovery-key create",
          .summary = "Make the key that opens the cluster's backups, and print it once",
          .arguments = {},
          .flags = api_flags({{"recovery-key-file", "FILE", "",
                               "Use this one, of an earlier cluster, rather than a new one"}}),
          .examples =
              "  clouduler recovery-key create > recovery-key\n"
              "      on a voter; then put the file where none of the cluster's machines is\n"
              "Made again, the new key opens later backups, and the old one those before.\n",
          .run = create_key};
}

// ---- backup
// --------------------------------------------------------------------------------------

std::string status_text(const ApiJson& answer) {
  return admin_table(answer);
}

core::Result<ApiJson> backup_body(const Invocation& invocation) {
  const Flags& flags = invocation.flags;
  TRY(const GitAccess access, git_access(flags));
  ApiJson body{{"url", invocation.arguments.at(0)}, {"branch", flags.text("branch")}};
  if (!access.ssh_key.empty()) body["ssh_key"] = access.ssh_key;
  if (!access.password.empty()) body["password"] = access.password;
  if (!access.host_key.empty()) body["host_key"] = access.host_key;
  if (flags.is_set("after")) body["after"] = flags.text("after");
  return body;
}

CommandSpec backup_set_command() {
  const std::string command = "backup set";
  return {
      .path = command,
      .summary = "Back the cluster up to a git repository, after each change",
      .arguments = {"URL"},
      .flags = api_flags(
          git_flags({{"after", "CLUSTER", "", "Go on with the backup of this earlier cluster"}})),
      .examples =
          "  clouduler backup set git@git.example:ops/backup.git --ssh-key-file deploy-key \\\n"
          "      --host-key SHA256:...\n"
          "  clouduler backup set https://bot@git.example/ops/backup.git --password-file token\n"
          "  clouduler backup set /mnt/nas/backup.git\n"
          "      a path on whatever node leads: `git init --bare` makes it\n"
          "docs/git-backup.md tells what is in it, and how it is read back.\n",
      .run = [command](const Invocation& invocation) {
        const auto body = backup_body(invocation);
        if (!body) return complain(command, body.error());
        return ask_api(invocation, command,
                       {.method = HttpMethod::put, .target = kTarget, .body = *body}, status_text);
      }};
}

CommandSpec simple_command(const std::string& name, const std::string& summary,
                           const std::string& examples, const ApiQuestion& question) {
  const std::string command = "backup " + name;
  return {.path = command,
          .summary = summary,
          .arguments = {},
          .flags = api_flags(),
          .examples = examples,
          .run = [command, question](const Invocation& invocation) {
            return ask_api(invocation, command, question, status_text);
          }};
}

/// Succeeds only if the repository has the cluster's current state.
ports::Task<int> run_now(ports::asio::any_io_executor executor, ApiWish wish) {
  ApiClient client(std::move(executor), wish.nodes);
  const auto answer = co_await client.change(HttpMethod::post, "/v1/backup/now", nullptr);
  if (!answer) co_return complain(wish.command, answer.error());
  const int status = show(wish, *answer, status_text);
  const bool is_checked = answer->value("checked", true);
  if (status != kDone || (is_checked && (*answer)["state"] == "saved")) co_return status;
  const ApiJson& problem = (*answer)["problem"];
  const std::string why = problem.is_string()
                              ? "the backup failed: " + problem.get<std::string>()
                              : "the backup has not finished; see `clouduler backup status`";
  co_return complain(wish.command, why, kFailed);
}

CommandSpec now_command() {
  const std::string command = "backup now";
  return {.path = command,
          .summary = "Back up at once, and fail if the repository is not up to date afterwards",
          .arguments = {},
          .flags = api_flags(),
          .examples = "  clouduler backup now\n",
          .run = [command](const Invocation& invocation) {
            const auto wish = api_wish(command, invocation.flags);
            if (!wish) return complain(command, wish.error());
            return run_client([&](auto executor) { return run_now(executor, *wish); });
          }};
}

int run_worker(const Invocation&) {
  return adapters::run_git_worker(0, 1);
}

}  // namespace

std::vector<CommandSpec> backup_commands() {
  return {create_key_command(), backup_set_command(),
          simple_command("status", "Print where the backup goes, and whether it has everything",
                         "  clouduler backup status\n", {.target = kTarget}),
          now_command(),
          simple_command("off", "Back nothing up any more; what is in the repository stays",
                         "  clouduler backup off\n",
                         {.method = HttpMethod::remove, .target = kTarget})};
}

CommandSpec git_worker_command() {
  return {.path = kGitWorker,
          .summary = "Speak git for the daemon, which can kill this if it hangs",
          .arguments = {},
          .flags = {},
          .examples =
              "  clouduler git-worker <request\n"
              "The daemon starts it by itself, and hands it a request.\n",
          .run = run_worker};
}

}  // namespace app
