#pragma once

#include <string>
#include <string_view>

#include "base/core/bytes.h"
#include "base/core/result.h"
#include "base/core/time.h"

namespace stream {

// Corrects the fields of a batch that follow from its records, which some producers set wrongly.

/// Returns the largest timestamp of the records in the batch that `bytes` begins with.
///
/// corrupt: the batch is malformed. limit: it is too large to decompress.
core::Result<core::WallMs> max_record_timestamp(std::string_view bytes);

/// Returns the concatenated `batches` with each header's maximum timestamp taken from its records.
/// Copies nothing if all headers are correct. A malformed or corrupt batch stays unchanged.
core::Bytes with_record_timestamps(const core::Bytes& batches);

/// Returns the uncompressed `batch` with the offset deltas 0, 1, 2 and so on in its records.
///
/// corrupt: the records cannot be told apart.
core::Result<std::string> renumber_records(std::string_view batch);

}  // namespace stream
