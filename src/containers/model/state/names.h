#pragma once

#include <string_view>

namespace container {

// What things may be called. Part of what apply decides: it stays as it is.

/// Letters, digits, - and _, a letter or digit first, 63 at most. No dot: text_of(InstanceKey).
bool is_stack_name(std::string_view name);

/// The same with dots.
bool is_service_name(std::string_view name);
bool is_node_name(std::string_view name);

}  // namespace container
