#pragma once

#include <nlohmann/json.hpp>
#include <string>
#include <string_view>

#include "base/http/error_status.h"
#include "base/http/http_message.h"

namespace drivers {

// What an operator's listener answers: never cached, and never taken for another type than it says.

core::HttpResponse text_answer(unsigned status, std::string_view type, std::string text);
core::HttpResponse json_answer(unsigned status, const nlohmann::ordered_json& json);

/// `{"error": code, "message": text}`.
core::HttpResponse error_answer(unsigned status, std::string_view code, std::string message);

/// The same, with the status and code of http::status_of().
core::HttpResponse error_answer(const core::Error& error, http::ErrorOverrides overrides = {});

}  // namespace drivers
