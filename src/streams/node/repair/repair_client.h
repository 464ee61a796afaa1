#pragma once

#include <string>
#include <vector>

#include "streams/model/repository/repair_plan.h"
#include "streams/node/backup_client/backup_routes.h"

namespace drivers {

struct RepairedObject {
  stream::RepairTarget target;  // The damage that was found.
  std::string backup;
};

struct RepairReport {
  std::uint64_t checked = 0;
  std::vector<RepairedObject> repaired;
  std::vector<stream::RepairTarget> unrepaired;  // Objects that still have unreadable records.
  std::vector<stream::LostRange> abandoned;      // An operator has accepted their loss.
};

/// Has a node check all data objects, and repairs the damaged ones from the backup `id`, or from
/// any backup if `id` is empty. It can be killed at any point and run again.
/// With `accepts_loss`, it also restores RepairTarget::restorable.
ports::Task<core::Result<RepairReport>> repair_objects(BackupClientSetup setup, std::string id,
                                                       bool accepts_loss = false);

}  // namespace drivers
