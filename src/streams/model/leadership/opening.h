#pragma once

#include "streams/model/state/view.h"

namespace stream {

/// Whether the stream was opened at its current epoch, so that records of that epoch may exist.
bool has_epoch_begun(const StreamRow& row);

/// Whether the stream can still receive appends, and its owner has not opened it.
bool awaits_opening(const StreamRow& row);

/// Returns the lowest epoch at which the owner can open the stream.
core::Epoch first_unused_epoch(const StreamRow& row);

/// Opens the stream for its owner, without any checks.
void open_stream(View& state, const StreamOpening& opening);

}  // namespace stream
