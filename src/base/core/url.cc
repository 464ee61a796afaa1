#include "base/core/url.h"

namespace core {

AddressParts split_address(std::string_view text) {
  const bool has_brackets = text.starts_with('[');
  const std::size_t end = has_brackets ? text.find(']') : text.rfind(':');
  if (end == std::string_view::npos) return {text, std::nullopt};
  const std::string_view rest = text.substr(end + 1);
  if (!has_brackets) return {text.substr(0, end), rest};
  const std::string_view host = text.substr(1, end - 1);
  if (rest.empty()) return {host, std::nullopt};
  return {host, rest.starts_with(':') ? rest.substr(1) : rest};
}

UrlParts split_url(std::string_view text) {
  constexpr std::string_view kSchemeEnd = "://";
  UrlParts parts;
  if (const std::size_t end = text.find(kSchemeEnd); end != std::string_view::npos) {
    parts.scheme = text.substr(0, end);
    text.remove_prefix(end + kSchemeEnd.size());
  }
  parts.address = text.substr(0, text.find('/'));
  parts.path = text.substr(parts.address.size());
  if (const std::size_t at = parts.address.rfind('@'); at != std::string_view::npos) {
    parts.user = parts.address.substr(0, at);
    parts.address.remove_prefix(at + 1);
  }
  return parts;
}

}  // namespace core
