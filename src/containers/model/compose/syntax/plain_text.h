#pragma once

#include <expected>
#include <optional>
#include <string>
#include <string_view>

#include "containers/model/compose/syntax/message.h"

namespace container::compose {

/// The length in bytes of the first character of a non-empty text, or 0 if it is not valid UTF-8.
std::size_t character_size(std::string_view text);

/// The text of a file with one kind of line end and without a byte order mark. Refused: too long,
/// not UTF-8, or with characters that no text has.
std::expected<std::string, Message> plain_text(std::string_view text);

/// Finds the first no-break space (U+00A0) in a place where YAML needs a space: in the indentation,
/// or after a colon or dash. Text copied from a web page often has them, and the errors that they
/// cause do not name them. They are valid inside values, so call this only for a file with errors.
std::optional<Message> find_no_break_space(std::string_view text);

}  // namespace container::compose
