#pragma once

#include <string>
#include <string_view>

namespace durable {

// The first release accepted names that are now invalid or reserved. Such legacy names cannot be
// created, but a converted stream keeps its name in URLs (docs/internals/formats/format-1.md).
//
// `__groups`, `__access` and the names below them now belong to internal streams. A client's stream
// with such a name is therefore stored with a control character after that first segment.

/// The name in the command log for a name in a URL. Almost always the same.
std::string stored_name(std::string name);

/// The prefix of the stored names of all streams whose public names start with `prefix`.
std::string stored_prefix(std::string prefix);

/// The inverse of stored_name().
std::string public_name(std::string stored);

/// Whether only a stream converted from format 1 can have this stored name.
bool is_legacy_name(std::string_view stored);

}  // namespace durable
