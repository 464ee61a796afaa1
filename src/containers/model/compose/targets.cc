#include <fmt/format.h>

#include <map>
#include <string>
#include <utility>
#include <vector>

#include "containers/model/compose/service.h"

namespace container::compose {
namespace {

const std::string& target_of(const ServiceSpec& spec, const TargetUse& use) {
  return use.list < MountList::volumes ? spec.files[use.index].target
                                       : spec.mounts[use.index].target;
}

}  // namespace

void settle_targets(ServiceDraft& draft) {
  ServiceSpec& spec = draft.spec;
  std::map<std::string, const TargetUse*> winners;
  for (const TargetUse& use : draft.targets) {
    const TargetUse*& winner = winners[target_of(spec, use)];
    if (winner == nullptr || use.list >= winner->list) winner = &use;
  }
  std::vector<Mount> mounts;
  std::vector<FileUse> files;
  for (const TargetUse& use : draft.targets) {
    const std::string& target = target_of(spec, use);
    const TargetUse& winner = *winners.at(target);
    const int line = winner.place.node().at.line;
    if (&winner == &use && use.list < MountList::volumes) {
      files.push_back(spec.files[use.index]);
    } else if (&winner == &use) {
      mounts.push_back(spec.mounts[use.index]);
      draft.mount_places.push_back(use.place);
    } else if (winner.list == MountList::tmpfs && use.list != MountList::tmpfs) {
      // Docker refuses this too.
      use.place.refuse(fmt::format(
          "mount target {} is also a tmpfs on line {}: remove one of the two", target, line));
    } else {
      use.place.warn(
          fmt::format("this entry is ignored: line {} mounts the same target {}", line, target));
    }
  }
  spec.mounts = std::move(mounts);
  spec.files = std::move(files);
}

}  // namespace container::compose
