#pragma once

#include <vector>

#include "base/core/bytes.h"
#include "base/core/result.h"
#include "streams/model/object/data_object.h"
#include "streams/model/object/index.h"

namespace stream {

/// Reads the footer and the index from all bytes of an object.
core::Result<ObjectIndex> parse_whole_index(const DataObject& object, const core::Bytes& bytes);

/// Checks the header, footer, index and every block of an object. Errors are those of index.h.
core::Result<void> check_whole_object(const DataObject& object, const core::Bytes& bytes);

/// Returns the parts of the same object under the name `to`. Only the header and the footer change.
/// `bytes` must have an intact footer. A corrupt header stays as it is.
std::vector<core::Bytes> rename_object(const core::Bytes& bytes, const DataObject& to);

}  // namespace stream
