#pragma once

#include <nlohmann/json.hpp>
#include <string>
#include <vector>

namespace app {

/// An answer of the admin listener for people: an object as `name value` lines, a list of objects
/// as a table with one line for each.
std::string admin_table(const nlohmann::ordered_json& answer);

/// A list of objects as a table of these of their fields.
std::string table_of(const nlohmann::ordered_json& list, const std::vector<std::string>& names);

}  // namespace app
