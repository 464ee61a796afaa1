#pragma once

namespace app {

/// Must equal the last row of tools/releases.py.
constexpr const char* kVersion = "0.4.0";

}  // namespace app
