#pragma once

#include <cstddef>
#include <set>
#include <string>

#include "containers/model/api/saved_volumes.h"
#include "containers/model/backup/backup.h"

namespace container {

// The volume rows and the stopped stacks in a backup. Earlier releases skip all of these files.

/// Bounds the one command that restores the rows. Larger backups are restored with --stack.
inline constexpr std::size_t kMaxRestoredVolumes = 10'000;

/// The rows that have or had data, without the fields that change when containers restart.
VolumeTable saved_volumes(const VolumeTable& table);

/// Encrypts the digests of seeds, which would let a reader of the repository test guesses of an
/// encrypted file's content.
void seal_seed_digests(VolumeTable& saved, const SecretBox& secrets);

/// The reverse. A digest that cannot be decrypted becomes unknown, which loses no data.
void open_seed_digests(VolumeTable& saved, const SecretBox& secrets);

/// The content of volumes.json. `POST /v1/volumes` accepts the same object.
api::SavedVolumes volumes_message(const VolumeTable& saved);

/// The reverse. corrupt: names `place` and the value.
core::Result<VolumeTable> read_saved_volumes(const api::SavedVolumes& message,
                                             const std::string& place);

/// Adds volumes.json, volume-backups.json and each stack's state.json, where there is something to
/// record.
void write_volume_files(const Backup& backup, core::FileTree& files);

/// Reads those files. `backup` has the stacks. corrupt: names the file and the value.
core::Result<void> read_volume_files(const core::FileTree& files, Backup& backup);

/// The volumes that these stacks created or use, with all their copies and aliases.
VolumeTable volumes_of_stacks(const VolumeTable& saved, const std::set<std::string>& stacks);

/// The edit that adds the saved volumes which the cluster does not know, by name or by storage. It
/// changes no existing row or alias, because the cluster's record is the newer one.
VolumeChanges plan_volume_restore(const State& state, const VolumeTable& saved);

/// The commands that give the saved policies to the volumes that have none.
std::vector<SetVolumePolicy> plan_policy_restore(const State& state, const VolumeTable& saved);

}  // namespace container
