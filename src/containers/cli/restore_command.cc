#include <fmt/format.h>
#include <stdlib.h>

#include <filesystem>
#include <optional>
#include <utility>

#include "base/cli/client/client_flags.h"
#include "base/cli/printable.h"
#include "base/cli/tell.h"
#include "base/cli/terminal.h"
#include "containers/adapters/git/git_branch.h"
#include "containers/adapters/git/text_patch.h"
#include "containers/adapters/identity/recovery_key.h"
#include "containers/cli/commands.h"
#include "containers/cli/git_flags.h"
#include "containers/cli/recovery.h"
#include "containers/model/backup/backup_url.h"
#include "containers/service/restore/cluster_restorer.h"

namespace app {
namespace {

namespace fs = std::filesystem;
using core::Errc;

constexpr const char* kRestoreCommand = "restore";

/// A folder of our own, gone with its owner.
class TemporaryFolder {
 public:
  TemporaryFolder() {
    std::string pattern = (fs::temp_directory_path() / "clouduler-restore-XXXXXX").string();
    if (::mkdtemp(pattern.data()) != nullptr) path_ = pattern;
  }
  TemporaryFolder(const TemporaryFolder&) = delete;
  TemporaryFolder& operator=(const TemporaryFolder&) = delete;
  ~TemporaryFolder() {
    std::error_code ignored;
    if (!path_.empty()) fs::remove_all(path_, ignored);
  }

  const std::string& path() const { return path_; }

 private:
  std::string path_;
};

core::Result<ports::GitBranch> branch_of(const AdminCall& call) {
  TRY(GitAccess access, git_access(call.flags));
  std::string url = call.arguments.at(0);
  std::error_code error;
  if (fs::is_directory(url, error)) url = fs::absolute(url).lexically_normal().string();
  TRY(const container::RemoteKind kind, container::check_backup_url(url));
  const std::string& name = call.flags.text("branch");
  TRY_VOID(container::check_branch_name(name));
  if (kind == container::RemoteKind::ssh && access.host_key.empty()) {
    return core::fail(Errc::invalid,
                      "--host-key is required with SSH to verify the server; get the fingerprint "
                      "with `ssh-keyscan HOST | ssh-keygen -lf -`");
  }
  return ports::GitBranch{.url = std::move(url),
                          .name = name,
                          .ssh_key = std::move(access.ssh_key),
                          .password = std::move(access.password),
                          .host_key = std::move(access.host_key)};
}

core::Result<container::Backup> fetch_backup(const AdminCall& call) {
  TRY(const ports::GitBranch branch, branch_of(call));
  const TemporaryFolder folder;
  if (folder.path().empty()) {
    return core::fail(Errc::unavailable, "cannot create a temporary directory in " +
                                             fs::temp_directory_path().string());
  }
  const adapters::GitQuery query{.path = {}, .commit = call.flags.text("commit")};
  TRY(const auto commit, adapters::read_branch(folder.path(), branch, query));
  if (!commit) {
    return core::fail(Errc::not_found, fmt::format("{} has no branch {}", branch.url, branch.name));
  }
  return container::read_backup(commit->files);
}

/// With all its secrets open, or an error: nothing is restored of a backup that does not open.
core::Result<container::Backup> read_source(const AdminCall& call) {
  TRY(container::Backup backup, fetch_backup(call));
  TRY(const std::string secret, read_recovery_secret(call.flags.text("recovery-key-file")));
  const auto key = adapters::open_with_recovery_key(secret, backup.sealing_key);
  if (!key) {
    return core::fail(
        Errc::invalid,
        "the recovery key does not decrypt this backup, so nothing was changed. Use the key that "
        "was current at the time of the backup, or select another commit with --commit");
  }
  return open_backup(std::move(backup), container::SecretBox(*key));
}

AdminTask restore(AdminCall& call) {
  CO_TRY(const bool is_dry, call.flags.on("dry-run"));
  CO_TRY(const bool is_confirmed, call.flags.consent("yes"));
  CO_TRY(const bool pulls, call.flags.on("pull"));
  CO_TRY(const container::Backup backup, read_source(call));
  const std::vector<std::string> stacks = call.flags.list("stack");
  CO_TRY(auto steps, drivers::restore_steps(backup, {stacks.begin(), stacks.end()}));
  for (drivers::RestoreStep& step : steps) {
    if (!pulls || step.kind != drivers::RestoreStep::Kind::stack) continue;
    step.deploy.images.clear();
    step.deploy.resolve_images = true;  // A moved tag then counts as a difference.
  }
  drivers::ClusterRestorer restorer(call.client, adapters::text_patch,
                                    [](const std::string& line) { tell("{}\n", printable(line)); });
  if (!is_dry) CO_TRY_VOID(co_await restorer.check_quorum());
  CO_TRY_VOID(co_await restorer.compare(steps));
  const std::string found = call.json ? steps_json(steps).dump(2) + "\n" : describe(steps);
  CO_TRY_VOID(print(printable(found)));
  if (is_dry || !changes_anything(steps)) co_return kDone;
  if (!is_confirmed) {
    CO_TRY(const bool agrees, ask_consent("Apply these changes to the cluster?"));
    if (!agrees) {
      co_return core::fail(Errc::conflict, "the restore was cancelled; nothing was changed");
    }
  }
  CO_TRY_VOID(co_await restorer.apply(steps));
  co_return kDone;
}

}  // namespace

CommandSpec restore_command() {
  return {
      .path = kRestoreCommand,
      .summary = "Restore stacks, configs, secrets and settings from a git backup",
      .arguments = {"URL"},
      .flags = api_flags(git_flags(
          {{"recovery-key-file", "FILE", "",
            "File with the recovery key (default: prompt for the key)"},
           {"commit", "ID", "",
            "Commit to restore from (default: the latest commit on the branch)"},
           {.name = "stack",
            .value = "NAME",
            .fallback = "",
            .help =
                "Restore only this stack and the configs, secrets and volume records that it uses",
            .repeats = true},
           without_variable(
               {"pull", "", "",
                "Resolve image tags in their registries, instead of using the backup's digests"}),
           dry_run_flag("Show the changes without applying them"),
           yes_flag("Apply the changes without asking for confirmation")})),
      .examples =
          "  # Compare the backup with the cluster without changing anything\n"
          "  clouduler restore /mnt/nas/backup.git --recovery-key-file key --dry-run\n"
          "  # Restore one stack\n"
          "  clouduler restore /mnt/nas/backup.git --recovery-key-file key --stack shop\n",
      .run = calls(kContainerApi, restore),
      .details =
          "Items that are not in the backup are left unchanged. The backup does not include "
          "cluster membership or the data of volumes. A stack whose volumes are missing is "
          "restored stopped. You can safely repeat an interrupted restore. See "
          "docs/how-to/backup.md."};
}

}  // namespace app
