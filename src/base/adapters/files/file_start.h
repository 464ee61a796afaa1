#pragma once

#include <cstddef>
#include <optional>
#include <string>

#include "base/core/result.h"

namespace adapters {

/// Ignores the reported size, which is 0 for pipes and files in /proc. `name` is for errors.
core::Result<std::string> read_up_to(int fd, const std::string& name, std::size_t max_bytes);

/// Reads the first `max_bytes` of a file or pipe; none if the file does not exist. To enforce a
/// limit, read one byte more than the limit.
core::Result<std::optional<std::string>> read_file_start(const std::string& path,
                                                         std::size_t max_bytes);

/// Reads the first `max_bytes` of standard input.
core::Result<std::string> read_input_start(std::size_t max_bytes);

}  // namespace adapters
