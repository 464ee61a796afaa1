#pragma once

#include <optional>

#include "streams/model/state/view.h"

namespace stream {

/// Where the run of records ends that `offset` of the stream lies in, if it is inherited: the next
/// fork point on the way up to who holds it. None: the record is, or will be, the stream's own.
///
/// Markers do not reach beyond it: a transaction that was open at a fork point never ended for the
/// fork, whatever its producer did afterwards, here or there.
std::optional<core::Offset> inherited_until(const View& view, const StreamRow& row,
                                            core::Offset offset);

}  // namespace stream
