#include "containers/service/backup_keeper.h"

#include <utility>

#include "base/ports/concurrency.h"
#include "containers/model/backup/volume_backup.h"

namespace drivers {

using container::BackupRow;
using container::BackupStamp;
using container::StatePtr;
using core::Result;
using ports::Task;

namespace {

core::Result<ports::GitBranch> branch_of(const container::BackupPlace& place,
                                         const container::SecretBox& secrets) {
  ports::GitBranch branch{.url = place.url,
                          .name = place.branch,
                          .ssh_key = {},
                          .password = {},
                          .host_key = place.host_key};
  if (place.kind == container::Credential::none) return branch;
  const bool is_key = place.kind == container::Credential::ssh_key;
  TRY((is_key ? branch.ssh_key : branch.password),
      secrets.open(container::kCredentialPlace, place.credential));
  return branch;
}

Task<core::FileTree> encode_backup(container::Backup backup) {
  co_return files_of(backup);
}

}  // namespace

BackupKeeper::BackupKeeper(const ContainerNodePorts& ports, ContainerProposer& proposer,
                           Options options)
    : ports_(ports), proposer_(proposer), options_(std::move(options)) {}

/// Once the log knows that it does: what it reports would not count before.
bool BackupKeeper::leads(const container::State& view) const {
  const ports::Standing standing = ports_.consensus.standing();
  return standing.is_leader && view.lead.term == standing.term && options_.life() == view.lead.life;
}

Task<void> BackupKeeper::run() {
  if (ports_.backups == nullptr) co_return;
  for (;;) {
    const StatePtr view = proposer_.view();
    if (view->backup.place.url.empty() || !leads(*view)) {
      pace_ = {};
      co_await proposer_.changed(view->applied);
      continue;
    }
    const core::Time due = pace_.due(view->backup, ports_.timers.now());
    if (due <= ports_.timers.now()) {
      co_await look(view);
    } else {
      co_await ports::first_of(proposer_.changed(view->applied), ports_.timers.sleep_until(due));
    }
  }
}

Task<void> BackupKeeper::look(StatePtr view) {
  auto commit = co_await save(view);
  pace_.on_look(view->backup, commit.has_value(), ports_.timers.now());
  co_await report(std::move(view), std::move(commit));
}

Task<Result<std::string>> BackupKeeper::save(StatePtr view) {
  const container::BackupPlace& place = view->backup.place;
  CO_TRY(const ports::GitBranch branch, branch_of(place, ports_.secrets));
  CO_TRY(auto newest, co_await ports_.backups->newest(branch, container::kStampFile));
  std::optional<BackupStamp> head;
  if (newest) {
    CO_TRY(head, container::read_stamp(newest->files));
  }
  container::Backup backup = backup_of(*view);
  CO_TRY(const bool is_behind, needs_commit(head, backup.stamp, view->backup));
  if (!is_behind) co_return std::move(newest->id);
  for (auto& stack : backup.stacks) {
    std::optional<container::StackInputs>& inputs = stack.second.inputs;
    if (!inputs) continue;
    CO_TRY(inputs, co_await inline_inputs(stack.first, *inputs, options_.read_upload,
                                          ports_.secrets, ports_.worker));
  }
  seal_seed_digests(backup.volumes, ports_.secrets);
  const bool is_next = head && head->cluster == backup.stamp.cluster;
  // On this thread, encoding the files of all stacks would delay raft's heartbeats.
  auto encoding = encode_backup(std::move(backup));
  core::FileTree files = co_await ports::run_on(ports_.worker, std::move(encoding));
  ports::NewGitCommit commit{.parent = newest ? std::move(newest->id) : "",
                             .files = std::move(files),
                             .message = commit_message(*view, is_next ? head->entry : 0),
                             .author = "cluster " + view->cluster.label,
                             .at_ms = ports_.timers.wall_now()};
  co_return co_await ports_.backups->add(branch, std::move(commit));
}

/// Only what is news: a remote that is down for a day must not fill the log.
Task<void> BackupKeeper::report(StatePtr view, Result<std::string> commit) {
  const BackupRow& row = view->backup;
  container::ReportBackup news{.lead = view->lead.index,
                               .version = row.version,
                               .saved = row.changed,
                               .commit = commit.value_or(""),
                               .problem = commit ? "" : commit.error().context,
                               .at_ms = ports_.timers.wall_now()};
  const bool is_known = row.tried == news.version && row.problem == news.problem &&
                        (!commit || (row.saved == news.saved && row.commit == news.commit));
  if (is_known) co_return;
  if (!commit) log_warning("the backup failed: " + news.problem);
  container::Command command = std::move(news);
  // What does not come to be in the log is found missing with the next look.
  (void)co_await proposer_.propose(std::move(command));
}

}  // namespace drivers
