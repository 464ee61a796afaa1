#pragma once

#include <nlohmann/json.hpp>
#include <string>
#include <string_view>

#include "base/http/http_message.h"

namespace drivers {

/// An answer of administration, which nothing may keep.
core::HttpResponse json_reply(unsigned status, const nlohmann::ordered_json& json);

/// `{"error": code, "message": text}`.
core::HttpResponse error_reply(unsigned status, std::string_view code, std::string_view message);

}  // namespace drivers
