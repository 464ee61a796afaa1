#pragma once

namespace app {

/// Must equal the last row of tools/releases.py.
constexpr const char* kVersion = "0.5.0";

}  // namespace app
