#pragma once

#include <array>
#include <string>
#include <string_view>

#include "base/drivers/router/typed_handler.h"
#include "streams/http/admin_handler.h"

namespace drivers {

using AdminSection = RouteSection<AdminParts>;

inline constexpr std::array kAdminErrors{http::ErrorStatus{core::Errc::full, 503}};

// The sections of the admin API's route table. Each one is defined next to its handlers.

AdminSection status_section();
AdminSection change_section();
AdminSection balance_section();
AdminSection compaction_section();
AdminSection retention_section();
AdminSection erasure_section();
AdminSection backup_section();
AdminSection repair_section();
AdminSection abandon_section();

inline std::unexpected<core::Error> body_must_be(std::string_view form) {
  return core::fail(core::Errc::invalid, "the body must be " + std::string(form));
}

/// The admin API ignores the leading slashes of a stream's name.
inline std::string bare_stream_name(std::string name) {
  return name.erase(0, name.find_first_not_of('/'));
}

}  // namespace drivers
