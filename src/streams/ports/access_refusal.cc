#include "streams/ports/access_refusal.h"

#include <string_view>

namespace ports {
namespace {

// The mark is part of the text, so that it survives callers that add context to an error.
constexpr std::string_view kNoAccessMark = " [no access]";
constexpr std::string_view kNoFilePermission = "needs read and write permission";  // disk_error()

}  // namespace

core::Error as_access_refusal(core::Error error) {
  if (!is_access_refusal(error)) error.context += kNoAccessMark;
  return error;
}

bool is_access_refusal(const core::Error& error) {
  return error.context.find(kNoAccessMark) != std::string::npos ||
         error.context.find(kNoFilePermission) != std::string::npos;
}

}  // namespace ports
