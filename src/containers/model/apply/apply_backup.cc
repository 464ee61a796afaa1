#include <fmt/format.h>

#include <string>
#include <utility>

#include "base/core/check.h"
#include "containers/model/apply/apply_areas.h"
#include "containers/model/apply/backup_change.h"
#include "containers/model/state/events.h"

namespace container {
namespace {

using cmdlog::Outcome;
using cmdlog::Verdict;

}  // namespace

void note_backup_change(State& state, core::WallMs at_ms) {
  if (state.backup.place.url.empty()) return;
  state.backup.changed = next(state.applied);
  state.backup.changed_ms = at_ms;
}

void note_survival(State& state, std::uint64_t generation, core::WallMs at_ms) {
  if (state.backup.place.url.empty()) return;
  CHECK(generation < state.cluster.generation);  // Stamps are ordered by generation first.
  state.backup.survived = state.backup.changed;
  state.backup.survived_generation = generation;
  note_backup_change(state, at_ms);
}

Outcome apply_one(State& state, const SetRecoveryKey& command) {
  const RecoveryKey& key = command.key;
  if (key.public_key.empty() || key.sealing_key.empty()) return {.verdict = Verdict::invalid};
  if (state.recovery == key) return {.verdict = Verdict::redundant};

  const bool is_first = state.recovery.public_key.empty();
  state.recovery = key;
  note_backup_change(state, key.made_ms);
  note(state, key.made_ms, "recovery-key-changed",
       is_first ? "a recovery key was created"
                : "the recovery key was replaced; the old key decrypts only earlier backups");
  return {};
}

Outcome apply_one(State& state, const SetBackup& command) {
  BackupRow& row = state.backup;
  if (command.seen != row.version) return {.verdict = Verdict::changed_since};
  const bool is_off = command.place.url.empty();
  if (is_off && row.place.url.empty()) return {.verdict = Verdict::redundant};
  if (!is_off && state.recovery.public_key.empty()) return {.verdict = Verdict::invalid};

  const core::Index version = next(state.applied);
  if (is_off) {
    row = {};
    note(state, command.at_ms, "backup-changed", "backups were turned off");
  } else if (command.place != row.place) {
    BackupRow made;
    made.place = command.place;
    made.survived = row.survived;
    made.survived_generation = row.survived_generation;
    row = std::move(made);
    note_backup_change(state, command.at_ms);
    note(state, command.at_ms, "backup-changed",
         fmt::format("the backup repository was set to {}, branch {}", row.place.url,
                     row.place.branch));
  }
  row.version = is_off ? core::Index{} : version;
  return {.verdict = Verdict::applied, .value = core::raw(version)};
}

Outcome apply_one(State& state, const ReportBackup& command) {
  BackupRow& row = state.backup;
  if (row.place.url.empty() || command.version != row.version) {
    return {.verdict = Verdict::changed_since};
  }
  BackupRow told = row;
  told.tried = command.version;
  told.tried_ms = command.at_ms;
  told.problem = command.problem;
  if (command.problem.empty()) {
    told.saved = command.saved;
    told.saved_ms = command.at_ms;
    told.commit = command.commit;
  }
  if (told == row) return {.verdict = Verdict::redundant};
  if (!told.problem.empty() && row.problem.empty()) {
    note(state, command.at_ms, "backup-failed", command.problem);
  } else if (told.problem.empty() && !row.problem.empty()) {
    note(state, command.at_ms, "backup-works");
  }
  row = std::move(told);
  return {};
}

}  // namespace container
