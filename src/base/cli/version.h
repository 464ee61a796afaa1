#pragma once

namespace app {

constexpr const char* kVersion = "0.1.0";

}  // namespace app
