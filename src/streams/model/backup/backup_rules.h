#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "streams/model/state/view.h"

namespace stream {

// Parts of failure reasons that other nodes and clients recognize, also across releases.
inline constexpr std::string_view kBackupLacksSpace = "no space to upload its records";
inline constexpr std::string_view kBackupSuperseded = "a newer backup to the same location began";
inline constexpr std::string_view kBackupAwaitsWal = "is not recovered yet";

enum class BackupFailure : std::uint8_t { other, lacks_space, superseded, awaits_wal };

/// Decodes a reason. ReportBackupCut and the responses of earlier releases carry only its text, so
/// the phrases above are part of those formats.
BackupFailure decode_backup_failure(std::string_view reason);

/// Returns the backup, or null if it has ended or its coordinator's incarnation has.
const RunningBackup* find_running_backup(const View& view, core::Index backup);

/// Returns why BeginBackup would be rejected in this state, or an empty string.
std::string why_backup_must_wait(const View& view, const std::vector<core::Life>& skipped = {});

/// Returns BeginBackup::skipped. A restarted node uploads the records of its earlier WALs with its
/// cut, so those are always skipped. `skips_all` adds the others, which makes the backup partial.
std::vector<core::Life> plan_skipped_wals(const View& view, bool skips_all);

/// Returns the running backup for which `life` has not reported its cut. There is at most one.
std::optional<core::Index> pending_backup_of(const View& view, core::Life life);

/// Whether a running backup may still read an object that is marked for deletion.
bool is_held_for_backup(const View& view, core::ObjectId id, const ObjectRow& row);

/// Returns the time since the start of the newest completed backup, which is the age of its data.
std::optional<core::WallMs> backup_age_ms(const View& view, core::WallMs now_ms);

}  // namespace stream
