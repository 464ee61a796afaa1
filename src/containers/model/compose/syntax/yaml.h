#pragma once

#include <expected>
#include <string>
#include <string_view>

#include "containers/model/compose/syntax/message.h"
#include "containers/model/compose/syntax/node.h"

namespace container::compose {

/// The one document of a YAML file. Aliases and `<<` are carried out, and a key that is given twice
/// is refused, as is what goes beyond limits.h.
std::expected<Node, Message> read_yaml(std::string_view text);

/// Formats a tree as a YAML document that read_yaml() reads as the same values.
std::string write_yaml(const Node& root);

}  // namespace container::compose
