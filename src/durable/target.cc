#include "durable/target.h"

#include <fmt/format.h>
#include <simdjson.h>

#include <algorithm>

#include "stream/topic.h"

namespace durable {
namespace {

int hex_digit(char c) {
  if (c >= '0' && c <= '9') return c - '0';
  if (c >= 'a' && c <= 'f') return c - 'a' + 10;
  if (c >= 'A' && c <= 'F') return c - 'A' + 10;
  return -1;
}

bool has_controls(std::string_view text) {
  return std::any_of(text.begin(), text.end(),
                     [](char c) { return static_cast<unsigned char>(c) < 0x20 || c == 0x7f; });
}

bool is_plain(char c) {
  return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '-' ||
         c == '.' || c == '_' || c == '~' || c == '/';
}

}  // namespace

Target split_target(std::string_view target) {
  for (const std::string_view scheme : {"http://", "https://"}) {
    if (!target.starts_with(scheme)) continue;
    const std::size_t slash = target.find('/', scheme.size());
    target = slash == std::string_view::npos ? "/" : target.substr(slash);
    break;
  }
  target = target.substr(0, target.find('#'));
  const std::size_t mark = target.find('?');
  if (mark == std::string_view::npos) return {target, {}};
  return {target.substr(0, mark), target.substr(mark + 1)};
}

std::optional<std::string> percent_decode(std::string_view text) {
  std::string decoded;
  decoded.reserve(text.size());
  for (std::size_t i = 0; i < text.size(); ++i) {
    if (text[i] != '%') {
      decoded += text[i];
      continue;
    }
    if (text.size() - i < 3) return std::nullopt;
    const int high = hex_digit(text[i + 1]);
    const int low = hex_digit(text[i + 2]);
    if (high < 0 || low < 0) return std::nullopt;
    decoded += static_cast<char>(high * 16 + low);
    i += 2;
  }
  return decoded;
}

std::string percent_encode(std::string_view text) {
  std::string encoded;
  encoded.reserve(text.size());
  for (const char c : text) {
    if (is_plain(c)) {
      encoded += c;
    } else {
      fmt::format_to(std::back_inserter(encoded), "%{:02X}", static_cast<unsigned char>(c));
    }
  }
  return encoded;
}

const char* broken_name_rule(std::string_view name) {
  if (has_controls(name)) return "a stream's name may not have control characters";
  if (!simdjson::validate_utf8(name.data(), name.size())) return "a stream's name must be UTF-8";
  for (;;) {
    const std::size_t end = std::min(name.find('/'), name.size());
    const std::string_view segment = name.substr(0, end);
    // Browsers and proxies rewrite these before they send them.
    if (segment == "." || segment == "..") return "a stream's name may not have a segment . or ..";
    if (end == name.size()) return nullptr;
    name.remove_prefix(end + 1);
  }
}

StreamRoots::StreamRoots(std::vector<std::string> others) : roots_(std::move(others)) {
  roots_.emplace_back(kStreamRoot);
  std::sort(roots_.begin(), roots_.end(), [](const std::string& a, const std::string& b) {
    return a.size() != b.size() ? a.size() > b.size() : a < b;
  });
}

const char* StreamRoots::broken_rule(std::string_view root) {
  if (root.empty() || root.front() != '/' || root.back() != '/') {
    return "must begin and end with a slash";
  }
  if (!std::all_of(root.begin(), root.end(), is_plain)) {
    return "may have letters, digits, and - . _ ~ between its slashes";
  }
  const bool is_valid =
      root.find("//") == std::string_view::npos && broken_name_rule(root) == nullptr;
  return is_valid ? nullptr : "may have no segment that is empty, . or ..";
}

bool StreamRoots::is_root(std::string_view path) const {
  return std::find(roots_.begin(), roots_.end(), path) != roots_.end();
}

Parsed<std::string> parse_stream_name(std::string_view path) {
  return StreamRoots().parse_stream_name(path);
}

Parsed<std::string> StreamRoots::parse_stream_name(std::string_view path) const {
  const auto root = std::find_if(roots_.begin(), roots_.end(),
                                 [path](const std::string& one) { return path.starts_with(one); });
  if (root == roots_.end()) {
    return refuse(404, fmt::format("there is nothing here; streams are below {}", kStreamRoot));
  }
  auto name = percent_decode(path.substr(root->size()));
  if (!name) return refuse(400, "the path has a % that two hexadecimal digits do not follow");
  if (name->empty()) return refuse(400, "a stream must have a name");
  if (name->front() == '/') return refuse(400, "a stream's name may not begin with a slash");
  if (name->size() > kMaxStreamName) {
    return refuse(400, fmt::format("a stream's name may have {} bytes", kMaxStreamName));
  }
  if (has_controls(*name)) return refuse(400, broken_name_rule(*name));
  return std::move(*name);
}

std::string stream_path(std::string_view name) {
  return std::string(kStreamRoot) + percent_encode(name);
}

bool is_reserved(std::string_view name) {
  const auto is_at_or_below = [name](std::string_view reserved) {
    return name.starts_with(reserved) &&
           (name.size() == reserved.size() || name[reserved.size()] == '/');
  };
  return is_at_or_below("__ds") || is_at_or_below(stream::kGroupStreams) ||
         is_at_or_below("__access");  // Where tokens are (docs/decisions/0031).
}

Parsed<Query> Query::parse(std::string_view text) {
  Query query;
  while (!text.empty()) {
    const std::size_t end = std::min(text.find('&'), text.size());
    const std::string_view parameter = text.substr(0, end);
    text.remove_prefix(std::min(end + 1, text.size()));
    if (parameter.empty()) continue;
    const std::size_t equals = std::min(parameter.find('='), parameter.size());
    auto name = percent_decode(parameter.substr(0, equals));
    auto value = percent_decode(parameter.substr(std::min(equals + 1, parameter.size())));
    if (!name || !value) {
      return refuse(400, "the query has a % that two hexadecimal digits do not follow");
    }
    query.parameters_.emplace_back(std::move(*name), std::move(*value));
  }
  return query;
}

Parsed<std::optional<std::string>> Query::single(std::string_view name) const {
  std::optional<std::string> found;
  for (const auto& [key, value] : parameters_) {
    if (key != name) continue;
    if (found) return refuse(400, fmt::format("the parameter '{}' is given twice", name));
    if (value.empty()) return refuse(400, fmt::format("the parameter '{}' is empty", name));
    if (has_controls(value)) {
      return refuse(400, fmt::format("the parameter '{}' has control characters", name));
    }
    found = value;
  }
  return found;
}

std::string Query::first(std::string_view name) const {
  for (const auto& [key, value] : parameters_) {
    if (key == name) return value;
  }
  return {};
}

}  // namespace durable
