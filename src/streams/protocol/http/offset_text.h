#pragma once

#include <limits>
#include <optional>
#include <string>
#include <string_view>

#include "base/core/ids.h"

namespace durable {

/// A well-formed offset that no stream has.
inline constexpr core::Offset kBeyondEveryTail = std::numeric_limits<core::Offset>::max();

/// Offsets as HTTP clients see them, `0000000000000042_1000000000000000`: opaque to them, equal and
/// ordered as text exactly as the record numbers they stand for.
std::string offset_text(core::Offset offset);

/// The offset that `text` stands for; any number of digits is fine on both sides. The first half
/// decides, whatever the second one is: there are clients that add to it, because in other servers
/// it counts bytes. `0_42`, as earlier builds wrote it, is still 42. None: not digits_digits.
std::optional<core::Offset> parse_offset(std::string_view text);

}  // namespace durable
