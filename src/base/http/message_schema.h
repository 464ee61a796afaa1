#pragma once

#include <map>
#include <nlohmann/json_fwd.hpp>
#include <string_view>

#include "base/core/json/message_type.h"

namespace http {

/// The types that schemas refer to by name.
using NamedTypes = std::map<std::string_view, const core::MessageType*>;

/// The JSON Schema of a value of this type. It refers to a named type instead of repeating it, and
/// adds that type and its named parts to `named`. Two types must not have the same name.
nlohmann::ordered_json schema_of(const core::MessageType& type, NamedTypes& named);

/// Like schema_of, but spells out the type itself. An object may have further fields, because
/// later releases add some.
nlohmann::ordered_json definition_of(const core::MessageType& type, NamedTypes& named);

}  // namespace http
