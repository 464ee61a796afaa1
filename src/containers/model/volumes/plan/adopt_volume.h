#pragma once

#include "containers/model/volumes/plan/volume_draft.h"

namespace container {

// Gives a volume data that a node has reported, and that has no row.

/// Whether the constraints of one of the volume's services allow the copy's node.
bool is_allowed_copy(const VolumeDraft& volume, const FoundCopy& copy);

/// Adds rows for the copies, or a refusal if their owner or the choice between them is in doubt.
void adopt_copies(VolumeDraft& volume, FoundCopies found);

/// Carries out --adopt-volume NAME=PLACE for a volume whose rows have data.
void adopt_named_places(VolumeDraft& volume);

/// For a volume whose rows have data: warns about each other copy.
void warn_of_unrecorded(VolumeDraft& volume);

}  // namespace container
