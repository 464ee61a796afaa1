#include "base/http/error_status.h"

#include <array>

namespace http {

ErrorStatus status_of(core::Errc error, ErrorOverrides overrides) {
  static constexpr std::array kDefaults{
      ErrorStatus{core::Errc::invalid, 400}, ErrorStatus{core::Errc::not_found, 404},
      ErrorStatus{core::Errc::conflict, 409}, ErrorStatus{core::Errc::full, 507}};
  ErrorStatus result{error, 503};
  for (const ErrorOverrides list : {ErrorOverrides(kDefaults), overrides}) {
    for (const ErrorStatus& entry : list) {
      if (entry.error == error) result = entry;
    }
  }
  if (result.code.empty()) result.code = core::name_of(error);
  return result;
}

}  // namespace http
