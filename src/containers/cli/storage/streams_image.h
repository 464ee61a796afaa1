#pragma once

#include <string>

#include "base/core/result.h"

namespace app {

/// Builds an image in the local Docker from this program, /bin/sh, librados if it is installed,
/// their libraries and the machine's CA certificates, so that no registry is needed. Returns its
/// name, which changes with those files. An image of that name is not built again.
core::Result<std::string> build_stream_image();

}  // namespace app
