#include <fmt/format.h>

#include <utility>

#include "base/cli/client/admin_table.h"
#include "base/cli/tell.h"
#include "containers/adapters/git/git_worker.h"
#include "containers/adapters/identity/recovery_key.h"
#include "containers/cli/commands.h"
#include "containers/cli/git_flags.h"
#include "containers/cli/recovery.h"
#include "containers/model/api/settings.h"

namespace app {
namespace {

constexpr const char* kTarget = "/v1/backup";

// ---- recovery-key create
// -------------------------------------------------------------------------

/// The word is printed once the cluster has its other half, and is nowhere else.
AdminTask create_key(AdminCall& call) {
  std::string secret = adapters::make_recovery_secret();
  if (call.flags.is_set("recovery-key-file")) {
    CO_TRY(secret, read_recovery_secret(call.flags.text("recovery-key-file")));
  }
  const api::NewRecoveryKey request{adapters::recovery_public_key(secret)};
  CO_TRY(auto answer, co_await call.client.put<api::RecoveryKey>("/v1/recovery-key", request));
  const std::string word = adapters::recovery_word(secret);
  answer.json["recovery_key"] = word;
  const int status = call.show(answer, word + "\n");
  if (status == kDone) {
    tell(
        "Store this recovery key outside the cluster. It decrypts every secret in the backup and "
        "will not be shown again.\n");
  }
  co_return status;
}

CommandSpec create_key_command() {
  return {.path = "recovery-key create",
          .summary = "Create the key that decrypts a container cluster's backup",
          .arguments = {},
          .flags = api_flags({{"recovery-key-file", "FILE", "",
                               "File with an existing recovery key to use instead of a new one"}}),
          .examples =
              "  # Create a recovery key and save it to a file\n"
              "  clouduler recovery-key create > recovery-key\n",
          .run = calls(kContainerApi, create_key),
          .details =
              "Run this command against a voter. The key is printed only once, so store it outside "
              "the cluster. If you create another key, the new key decrypts later backups and the "
              "old key decrypts earlier ones."};
}

// ---- backup
// --------------------------------------------------------------------------------------

std::string git_backup_text(const Reply<api::Backup>& backup) {
  return admin_table(backup.json);
}

AdminTask set_git_backup(AdminCall& call) {
  CO_TRY(const GitAccess access, git_access(call.flags));
  api::BackupTarget target{.url = call.arguments.at(0), .branch = call.flags.text("branch")};
  if (!access.ssh_key.empty()) target.ssh_key = access.ssh_key;
  if (!access.password.empty()) target.password = access.password;
  if (!access.host_key.empty()) target.host_key = access.host_key;
  if (call.flags.is_set("after")) target.after = call.flags.text("after");
  CO_TRY(const auto backup, co_await call.client.put<api::Backup>(kTarget, target));
  co_return call.show(backup, git_backup_text(backup));
}

AdminTask turn_off_git_backup(AdminCall& call) {
  CO_TRY(const auto backup, co_await call.client.remove<api::Backup>(kTarget));
  co_return call.show(backup, git_backup_text(backup));
}

CommandSpec backup_set_command() {
  const std::string command = "backup set";
  return {
      .path = command,
      .summary = "Back up the cluster to a git repository after every change",
      .arguments = {"URL"},
      .flags = api_flags(
          git_flags({{"after", "CLUSTER", "",
                      "ID of an earlier cluster whose backup on this branch may be overwritten"}})),
      .examples =
          "  # Back up over SSH\n"
          "  clouduler backup set git@git.example:ops/backup.git --ssh-key-file deploy-key "
          "--host-key SHA256:...\n"
          "  # Back up over HTTPS\n"
          "  clouduler backup set https://bot@git.example/ops/backup.git --password-file token\n"
          "  # Back up to a bare repository on a shared file system\n"
          "  clouduler backup set /mnt/nas/backup.git\n",
      .run = calls(kContainerApi, set_git_backup),
      .details =
          "The cluster needs a recovery key first. The leader writes the backup, so a local path "
          "must exist on every node that can become the leader. See "
          "docs/how-to/backup.md."};
}

CommandSpec simple_command(const std::string& name, const std::string& summary,
                           const std::string& examples, std::function<int(const Invocation&)> run) {
  const std::string command = "backup " + name;
  return {.path = command,
          .summary = summary,
          .arguments = {},
          .flags = api_flags(),
          .examples = examples,
          .run = std::move(run)};
}

/// Succeeds only if the repository has the cluster's current state.
AdminTask run_now(AdminCall& call) {
  CO_TRY(const auto backup, co_await call.client.post<api::Backup>("/v1/backup/now"));
  const int status = call.show(backup, git_backup_text(backup));
  if (status != kDone || (backup.checked.value_or(true) && backup.state == "saved"))
    co_return status;
  const std::string why = backup.problem
                              ? "the backup failed: " + *backup.problem
                              : "the backup has not finished; see `clouduler backup status`";
  co_return complain(call.command, why, kFailed);
}

CommandSpec now_command() {
  const std::string command = "backup now";
  return {.path = command,
          .summary = "Back up now and wait until the repository is up to date",
          .arguments = {},
          .flags = api_flags(),
          .examples =
              "  # Back up before maintenance; the exit status is 1 if the backup fails\n"
              "  clouduler backup now\n",
          .run = calls(kContainerApi, run_now)};
}

int run_worker(const Invocation&) {
  adapters::run_git_worker();
}

}  // namespace

std::vector<CommandSpec> backup_commands() {
  return {create_key_command(), backup_set_command(),
          simple_command("status", "Show the backup repository and whether it is up to date",
                         "  # Check that the last backup succeeded\n"
                         "  clouduler backup status\n",
                         shows(kContainerApi, kTarget, git_backup_text)),
          now_command(),
          simple_command("off", "Turn off backups and keep the repository's contents",
                         "  # Stop backing up the cluster\n"
                         "  clouduler backup off\n",
                         calls(kContainerApi, turn_off_git_backup))};
}

CommandSpec git_worker_command() {
  return {.path = kGitWorker,
          .summary = "Run one git operation for the daemon (internal)",
          .arguments = {},
          .flags = {},
          .examples =
              "  # Serve the requests that arrive on standard input, which is a socket\n"
              "  clouduler git-worker\n",
          .run = run_worker,
          .details =
              "The daemon runs git operations in this separate process so that it can kill one "
              "that hangs. You do not need to run this command yourself."};
}

}  // namespace app
