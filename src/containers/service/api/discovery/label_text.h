#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace drivers::discovery {

/// Changes only ASCII letters.
std::string lower_case(std::string_view text);

/// Keeps empty parts, so the result always has at least one.
std::vector<std::string_view> split_at(std::string_view text, char separator);

/// The start of `text` in quotes, for a message. Bytes other than printable ASCII are escaped.
std::string quoted_label(std::string_view text);

/// nullopt: the text is not valid UTF-8.
std::optional<std::u32string> decode_utf8(std::string_view text);

// These accept the same texts as Go's strconv and time packages, which Traefik uses.
std::optional<bool> parse_label_bool(std::string_view text);
std::optional<std::int64_t> parse_label_int(std::string_view text);
/// A whole number of seconds, or a text such as 1m30s. Rejects more than 200 years.
bool is_label_duration(std::string_view text);

std::optional<std::uint16_t> parse_label_port(std::string_view text);

}  // namespace drivers::discovery
