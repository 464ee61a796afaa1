#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/http/refusal.h"

namespace http {

/// A request target, cut at the first `?`; scheme and host of the absolute form are dropped.
struct Target {
  std::string_view path;
  std::string_view query;
};
Target split_target(std::string_view target);

/// A query's parameters in order, decoded. Unknown ones do no harm.
class Query {
 public:
  /// 400: a badly encoded parameter.
  static Parsed<Query> parse(std::string_view text);

  /// 400: there is more than one, or it is empty, or has control characters, which are never
  /// trimmed away: an offset of `-1%0A` is not `-1`.
  Parsed<std::optional<std::string>> single(std::string_view name) const;

  /// The first one, whatever it is; empty if there is none.
  std::string first(std::string_view name) const;
  bool has(std::string_view name) const;

 private:
  std::vector<std::pair<std::string, std::string>> parameters_;
};

}  // namespace http
