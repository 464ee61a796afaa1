#pragma once

#include <cstddef>
#include <string>
#include <string_view>

#include "base/core/result.h"

namespace stream {

/// What one batch may become: a few bytes of zeros would unpack to anything.
inline constexpr std::size_t kMostUnpacked = std::size_t{128} << 20;

/// The compressed batch that `batch` begins with as one that is not: for those who want records and
/// not what Kafka's clients want, which is the batch as it was sent. All codecs of Kafka's.
///
/// corrupt: its records cannot be unpacked. limit: they are more than kMostUnpacked bytes.
core::Result<std::string> unpack_batch(std::string_view batch);

}  // namespace stream
