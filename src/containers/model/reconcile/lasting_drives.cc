#include "containers/model/reconcile/lasting_drives.h"

namespace container {

void LastingDrives::look(const std::map<std::string, Drive>& usable, core::Time now) {
  for (const auto& [name, drive] : usable) rows_[name] = {.drive = drive, .seen = now};
}

std::map<std::string, Drive> LastingDrives::within(core::Time patience, core::Time now) const {
  std::map<std::string, Drive> drives;
  for (const auto& [name, row] : rows_) {
    if (now - row.seen <= patience) drives.emplace(name, row.drive);
  }
  return drives;
}

core::Time LastingDrives::silence(const std::string& name, core::Time now) const {
  const auto row = rows_.find(name);
  return now - (row == rows_.end() ? began_ : row->second.seen);
}

}  // namespace container
