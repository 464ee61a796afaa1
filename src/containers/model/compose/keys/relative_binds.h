#pragma once

#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "containers/model/compose/rules.h"

namespace container::compose {

/// Completes the bind mounts with a relative source, once all services are read. A source that any
/// service writes to becomes one volume of the stack. Other sources are uploaded as read-only
/// copies.
void settle_relative_binds(std::map<std::string, ReadService>& services);

/// Parses the content of a mode_upload_name(). Returns nothing if it is malformed.
std::optional<UploadEntry> parse_file_mode(std::string_view text);

}  // namespace container::compose
