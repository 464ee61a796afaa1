#pragma once

#include <string>
#include <string_view>

#include "base/core/ids.h"
#include "base/core/result.h"

namespace stream {

/// The batch that `bytes` begins with, without its records from offset `end` on; at least one
/// stays. What a fork inherits may end inside of a batch. Of a compressed one the records come
/// unpacked.
///
/// corrupt: it makes no sense. limit: unpacked it is too large.
core::Result<std::string> cut_batch(std::string_view bytes, core::Offset end);

}  // namespace stream
