#include "streams/model/content_type.h"

#include "base/core/encoding/ascii.h"

namespace stream {
namespace {

/// Without parameters and the spaces around it, in its own case.
std::string_view bare_type(std::string_view content_type) {
  return core::trimmed(content_type.substr(0, content_type.find(';')));
}

}  // namespace

std::string normalized_type(std::string_view content_type) {
  return core::lower_case(bare_type(content_type));
}

bool is_same_type(std::string_view left, std::string_view right) {
  return left == right || core::equal_without_case(bare_type(left), bare_type(right));
}

bool is_json(std::string_view content_type) {
  return is_same_type(content_type, "application/json");
}

}  // namespace stream
