#pragma once

#include <cstdint>
#include <string>

#include "base/core/result.h"
#include "containers/model/state/state.h"

namespace container {

// The rules of `volume rm`. A removal marks the row as `deleting`, deletes the data, and then drops
// the row. apply refuses the mark while the copy is in use, and refuses to deploy onto a marked
// copy, so the order of the command log decides a race. A repeated removal finishes an interrupted
// one.

enum class Removal : std::uint8_t {
  with_data,
  forget,  // Drops only the row.
};

/// The services (STACK.SERVICE) that use this copy or would at their next start, sorted. For an
/// anonymous or image volume, the instances.
Words volume_user_names(const State& state, const VolumeKey& key);

/// The copy that a name or an address selects. `node` may be empty if there is only one copy.
/// not_found: there is no such row. conflict: there are several.
core::Result<VolumeKey> select_volume(const State& state, const std::string& name,
                                      const std::string& node);

/// conflict: the removal would take data that is in use or is another volume's, or it is the wrong
/// kind of removal for this copy. The row must exist.
core::Result<void> check_removal(const State& state, const VolumeKey& key, Removal removal);

/// The edit that marks a copy as `deleting`.
VolumeChanges mark_deleting(const State& state, const VolumeKey& key);

/// Whether every copy that the edit marks as `deleting` may be removed.
bool has_valid_deletions(const State& state, const VolumeChanges& changes);

/// conflict: the stack mounts storage that is being deleted.
core::Result<void> check_no_deleted_mounts(const State& state, const std::string& stack,
                                           const StackSpec& spec);

/// A reachable node that can access the copy. unavailable: there is none.
core::Result<core::NodeId> deleting_node(const State& state, const VolumeKey& key);

}  // namespace container
