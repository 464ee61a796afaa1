#pragma once

#include <string>
#include <vector>

#include "streams/adapters/s3/client.h"

namespace adapters::s3 {

/// Cuts the concatenation of `parts` into runs of `length` bytes, the last one shorter; shares
/// memory.
std::vector<std::vector<core::Bytes>> cut_into(const std::vector<core::Bytes>& parts,
                                               std::uint64_t length);

/// Creates an object only if absent, in parts side by side. Whatever does not end in an object is
/// aborted. If the completion gets a 409 conflict, a new upload is started, up to three in all.
///
/// The reply is that of what decided: the completion, or the step that failed. `refused` with
/// NoSuchUpload: an earlier try of the completion may have made the object.
ports::Task<core::Result<Reply>> put_in_parts(Client& client, std::string key, Fields headers,
                                              std::vector<core::Bytes> parts);

/// Aborts uploads below `prefix` that were begun a day ago by the store's clock: nobody works on
/// one for so long. Gives their number.
ports::Task<core::Result<std::size_t>> abort_abandoned(Client& client, std::string prefix);

}  // namespace adapters::s3
