#include "containers/service/modules/volume_backups/backup_context.h"

#include <fmt/format.h>

#include "containers/model/volume_backups/backup_job_plan.h"
#include "containers/model/volume_backups/backup_settings.h"
#include "containers/service/modules/node_poll.h"

namespace drivers {

core::Result<std::string> read_backup_secret(const JobContext& context, const char* name) {
  const container::StatePtr view = context.service.view();
  const auto row = view->files.find({.is_secret = true, .name = name});
  if (row == view->files.end()) {
    return core::fail(core::Errc::conflict, fmt::format("the secret {} does not exist", name),
                      "run `clouduler volume backup-setup` with --password-file, and for S3 with "
                      "--s3-credentials-file");
  }
  TRY(std::string text, context.secrets.open(container::place_of("", name), row->second.text));
  while (text.ends_with('\n') || text.ends_with('\r')) text.pop_back();
  return text;
}

core::Result<ports::RepositoryAccess> BackupContext::access() const {
  const container::StatePtr state = view();
  TRY_VOID(require_backup_repository(*state));
  const container::VolumeBackupSettings& settings = state->volume_backups.settings;
  ports::RepositoryAccess found{settings.repository, settings.repository_id};
  TRY(found.password, read_backup_secret(jobs, container::kBackupPasswordSecret));
  if (container::is_s3_repository(found.location)) {
    TRY(const std::string credentials, read_backup_secret(jobs, container::kBackupS3Secret));
    TRY(found.variables, container::parse_s3_credentials(credentials));
  }
  return found;
}

ports::Task<core::Result<std::uint64_t>> BackupContext::send(core::NodeId node, NodeMessage request,
                                                             core::Time timeout) const {
  const container::StatePtr state = view();
  const container::NodeRow* row = find_node(*state, node);
  const std::string name = row == nullptr ? "?" : row->name;
  if (!state->nodes.contains(node)) {
    co_return core::fail(core::Errc::conflict, fmt::format("node {} is not a member", name));
  }
  // The margin lets the node report its own timeout, which names the cause.
  const auto response =
      co_await send_if_reachable(jobs, node, std::move(request), timeout + 2 * kJobCallWait);
  if (response) co_return ports::decode_reply<std::uint64_t>(response);
  co_return core::fail(response.error(),
                       fmt::format("node {}: {}", name, response.error().context));
}

}  // namespace drivers
