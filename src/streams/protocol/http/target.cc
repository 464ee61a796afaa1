#include "streams/protocol/http/target.h"

#include <fmt/format.h>
#include <simdjson.h>

#include <algorithm>

#include "base/core/encoding/ascii.h"
#include "base/core/encoding/percent.h"
#include "base/core/path.h"
#include "streams/model/topic.h"

namespace durable {
namespace {

bool is_plain(char c) {
  return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '-' ||
         c == '.' || c == '_' || c == '~' || c == '/';
}

}  // namespace

const char* broken_name_rule(std::string_view name) {
  if (core::has_controls(name)) return "a stream name must not contain control characters";
  if (!simdjson::validate_utf8(name.data(), name.size()))
    return "a stream name must be valid UTF-8";
  for (;;) {
    const std::size_t end = std::min(name.find('/'), name.size());
    const std::string_view segment = name.substr(0, end);
    // Browsers and proxies rewrite these before they send them.
    if (segment == "." || segment == "..")
      return "a stream name must not contain a '.' or '..' segment";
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
    return "must contain only letters, digits, slashes and - . _ ~";
  }
  const bool is_valid =
      root.find("//") == std::string_view::npos && broken_name_rule(root) == nullptr;
  return is_valid ? nullptr : "must not contain an empty, '.' or '..' segment";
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
    return refuse(404, fmt::format("path not found; stream URLs start with {}", kStreamRoot));
  }
  auto name = core::percent_decode(path.substr(root->size()));
  if (!name)
    return refuse(
        400, "invalid percent-encoding in the path: % must be followed by two hexadecimal digits");
  if (name->empty()) return refuse(400, "a stream must have a name");
  if (name->front() == '/') return refuse(400, "a stream name must not begin with a slash");
  if (name->size() > kMaxStreamName) {
    return refuse(400,
                  fmt::format("a stream name must not be longer than {} bytes", kMaxStreamName));
  }
  if (core::has_controls(*name)) return refuse(400, broken_name_rule(*name));
  return std::move(*name);
}

std::string stream_path(std::string_view name) {
  return std::string(kStreamRoot) + core::percent_encode(name, "/");
}

bool is_reserved(std::string_view name) {
  return core::is_within(name, "__ds") || core::is_within(name, stream::kGroupStreams) ||
         core::is_within(name, "__access");  // Where tokens are (docs/internals/decisions/0031).
}

}  // namespace durable
