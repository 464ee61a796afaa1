#pragma once

#include <string_view>

namespace app {

/// The text of packaging/streams-on-storage.yaml.
std::string_view streams_stack_file();

}  // namespace app
