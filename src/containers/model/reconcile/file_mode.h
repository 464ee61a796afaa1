#pragma once

#include <cstdint>
#include <string_view>

#include "containers/model/spec/service_spec.h"

namespace container {

/// The mode of a config or secret in a container that runs as `user`, which has Docker's form
/// `USER[:GROUP]` and is empty for root. A file that has the mode of its source becomes readable by
/// all if that user could not read it. The ID of a user's name is unknown, but is not that of root.
std::uint32_t file_mode_for(const FileUse& file, std::string_view user);

}  // namespace container
