#include "containers/adapters/drives/drive_fences.h"

#include <fmt/format.h>

namespace adapters {
namespace {

/// Leaves time to kill the last command within a minute.
constexpr core::Time kBlocklistTimeout = std::chrono::seconds(58);

}  // namespace

void DriveFences::add_command(const std::string& drive, const FenceCommands::Words& command) {
  commands_.try_emplace(drive, std::map<std::string, FenceCommands::Words>{{drive, command}});
}

void DriveFences::add_ceph(const std::string& drive, const CephOptions& options) {
  ceph_[drive].access = ceph_access(options);
}

bool DriveFences::covers(const std::string& drive) const {
  return ceph_.contains(drive) || commands_.contains(drive);
}

ports::Task<core::Result<void>> DriveFences::shut_out(std::string drive, ports::SilentNode node) {
  if (!node.client.empty() && ceph_.contains(drive)) {
    Ceph& ceph = ceph_.at(drive);
    const auto work = [&ceph, client = node.client,
                       deadline = ceph.access.now() + kBlocklistTimeout] {
      return blocklist_client(ceph.access, client, deadline);
    };
    auto fencing = ceph.threads.run(work);
    co_return co_await std::move(fencing);
  }
  if (commands_.contains(drive)) co_return co_await commands_.at(drive).shut_out(drive, node);
  co_return core::fail(
      core::Errc::invalid,
      fmt::format("cannot fence node {} from drive {}: {}; give the drive `type: cephfs` or a "
                  "fence_command on every node",
                  node.name, drive,
                  node.client.empty() ? "no Ceph client of that node is known"
                                      : "this node has no Ceph settings for the drive"));
}

ports::Task<core::Result<void>> DriveFences::check_ceph_access(const std::string& drive) {
  Ceph& ceph = ceph_.at(drive);
  return ceph.threads.run([&ceph] { return check_blocklist_access(ceph.access); });
}

}  // namespace adapters
