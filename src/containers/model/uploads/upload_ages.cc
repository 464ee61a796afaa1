#include "containers/model/uploads/upload_ages.h"

#include <algorithm>
#include <utility>

#include "containers/model/rollout/rollout.h"
#include "containers/model/uploads/upload_refs.h"

namespace container {

std::vector<std::string> UploadAges::sweep(const std::vector<std::string>& stored,
                                           const std::vector<UploadRef>& in_use, bool has_quorum) {
  std::map<std::string, int> before = std::exchange(sweeps_, {});
  if (!has_quorum) return {};
  std::set<std::string> unused(stored.begin(), stored.end());
  for (const UploadRef& ref : in_use) unused.erase(ref.digest);
  std::vector<std::string> expired;
  for (const std::string& digest : unused) {
    sweeps_[digest] = before[digest] + 1;
    if (is_expired(digest)) expired.push_back(digest);
  }
  return expired;
}

bool may_run_forgotten_version(const State& state, core::NodeId node) {
  const auto is_leaving = [node](const auto& run) { return run.second.node == node; };
  const auto is_forgotten = [&](const auto& instance) {
    const InstanceRow& row = instance.second;
    return row.node == node && row.is_outdated &&
           find_version(state.stacks.at(instance.first.stack), row.matched) == nullptr;
  };
  return std::ranges::any_of(state.leaving, is_leaving) ||
         std::ranges::any_of(state.instances, is_forgotten);
}

std::set<std::string> inline_mount_digests(const State& state) {
  std::set<std::string> digests;
  const auto add = [&digests](const StackSpec& spec) {
    for (const auto& [name, service] : spec.services) {
      for (const Mount& mount : service.mounts) {
        if (mount.upload) digests.insert(upload_digest(mount));
        if (!mount.content.empty()) digests.insert(upload_ref_of(mount.content).digest);
      }
    }
  };
  for (const auto& [name, row] : state.stacks) {
    add(row.spec);
    for (const auto& earlier : row.history) add(earlier->spec);
  }
  return digests;
}

}  // namespace container
