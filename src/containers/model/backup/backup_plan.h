#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "base/core/result.h"
#include "base/core/time.h"
#include "containers/model/backup/backup.h"
#include "containers/model/state/state.h"

namespace container {

/// When a leader looks at the remote: a moment after a change, at once if an operator asks, ever
/// more rarely while it fails, and now and then in any case, since others can change it, too.
class BackupPace {
 public:
  /// Asked again after each change of the row. What is not after `now` is due.
  core::Time due(const BackupRow& row, core::Time now);

  /// After a look at the remote, for the row as it was when that began.
  void on_look(const BackupRow& row, bool has_worked, core::Time now);

 private:
  core::Index version_{};  // That was looked at last.
  std::uint32_t failures_ = 0;
  core::Time next_{};
  std::optional<core::Time> behind_since_;
};

/// Whether a commit with the stamp `own` has to be made on top of one with the stamp `head`; none:
/// the branch is empty. conflict: it must not, since it would bury what this cluster does not have.
core::Result<bool> needs_commit(const std::optional<BackupStamp>& head, const BackupStamp& own,
                                const BackupRow& row);

/// What a commit says: what was changed after the entry `after`, by the cluster's events.
std::string commit_message(const State& state, std::uint64_t after);

}  // namespace container
