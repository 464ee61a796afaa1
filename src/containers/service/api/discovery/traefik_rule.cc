#include "containers/service/api/discovery/traefik_rule.h"

#include <fmt/format.h>
#include <re2/re2.h>

#include <algorithm>
#include <vector>

#include "base/core/encoding/ascii.h"
#include "containers/model/compose/syntax/address.h"
#include "containers/service/api/discovery/label_text.h"

namespace drivers::discovery {
namespace {

struct RuleMatcher {
  std::string_view name;
  std::size_t min_values = 1;
  std::size_t max_values = 1;
};

constexpr RuleMatcher kRuleMatchers[] = {
    {"ClientIP"},         {"Method"},     {"Host"},         {"HostRegexp"},         {"Path"},
    {"PathRegexp"},       {"PathPrefix"}, {"Header", 2, 2}, {"HeaderRegexp", 2, 2}, {"Query", 1, 2},
    {"QueryRegexp", 1, 2}};

constexpr std::string_view kRuleBlanks = " \t\r\n";

/// Traefik accepts a name as documented, in lower case, in upper case, and capitalized.
bool is_spelling_of(std::string_view word, std::string_view name) {
  const auto is_lower = [](char c) { return c >= 'a'; };
  return core::equal_without_case(word, name) &&
         (word == name || std::ranges::all_of(word.substr(1), is_lower) ||
          std::ranges::none_of(word, is_lower));
}

/// Empty if the matcher accepts these values.
std::string broken_matcher_rule(const RuleMatcher& matcher,
                                const std::vector<std::string>& values) {
  if (values.size() < matcher.min_values || values.size() > matcher.max_values) {
    return matcher.max_values == 1 ? "takes one value; combine several matchers with ||"
                                   : "takes a name and a value";
  }
  const std::string& last = values.back();
  if (std::ranges::contains(values, "")) return "has an empty value";
  if (matcher.name.ends_with("Regexp")) {
    return re2::RE2(last, re2::RE2::Quiet).ok() ? "" : "has an invalid regular expression";
  }
  if (matcher.name.starts_with("Path") && !last.starts_with('/')) return "must start with /";
  const bool lacks_address =
      matcher.name == "ClientIP" && !container::compose::is_address_or_range(last);
  return lacks_address ? "needs an IP address or a range" : "";
}

/// The rule is a Go expression.
class RuleReader {
 public:
  explicit RuleReader(std::string_view text) : rest_(core::trimmed(text, kRuleBlanks)) {}

  core::Result<TraefikRule> read() {
    std::size_t depth = 0;
    do {
      for (skip(kRuleBlanks); rest_.starts_with('(') || rest_.starts_with('!'); skip(kRuleBlanks)) {
        if (rest_.front() == '(') ++depth;
        has_not_ = has_not_ || rest_.front() == '!';
        rest_.remove_prefix(1);
      }
      TRY_VOID(read_matcher());
      while (depth > 0 && take(")")) --depth;
    } while (take_operator());
    if (depth > 0 || !rest_.empty()) return expected(depth > 0 ? ")" : "&& or ||");
    // `Host(a) || Path(b)` also matches other hosts.
    if (has_not_ || (has_or_ && !rule_.has_only_hosts)) rule_.hosts.clear();
    rule_.has_only_hosts = rule_.has_only_hosts && !has_not_;
    return rule_;
  }

 private:
  void skip(std::string_view blanks) {
    rest_.remove_prefix(std::min(rest_.find_first_not_of(blanks), rest_.size()));
  }

  /// A line break before an operator or a closing parenthesis would end the expression.
  bool take(std::string_view token) {
    skip(" \t");
    if (!rest_.starts_with(token)) return false;
    rest_.remove_prefix(token.size());
    return true;
  }

  bool take_operator() {
    const bool is_or = take("||");
    has_or_ = has_or_ || is_or;
    return is_or || take("&&");
  }

  std::unexpected<core::Error> expected(std::string_view what) const {
    return core::fail(
        core::Errc::invalid,
        fmt::format("expected {} at {}", what, rest_.empty() ? "the end" : quoted_label(rest_)));
  }

  core::Result<std::string> read_value() {
    skip(kRuleBlanks);
    const char quote = rest_.empty() ? '\0' : rest_.front();
    std::string value;
    for (std::size_t i = 1; (quote == '`' || quote == '"') && i < rest_.size(); ++i) {
      if (rest_[i] == quote) {
        rest_.remove_prefix(i + 1);
        return value;
      }
      if (quote == '"' && rest_[i] == '\\') {
        ++i;
        if (i == rest_.size() || (rest_[i] != '\\' && rest_[i] != '"')) break;
      }
      value += rest_[i];
    }
    return expected("a value in backticks");
  }

  core::Result<void> read_matcher() {
    const std::string_view word = rest_.substr(0, rest_.find_first_of("( "));
    const auto* matcher = std::ranges::find_if(
        kRuleMatchers, [word](const RuleMatcher& one) { return is_spelling_of(word, one.name); });
    if (matcher == std::end(kRuleMatchers))
      return expected("a matcher of Traefik 3, such as Host or PathPrefix,");
    rest_.remove_prefix(word.size());
    if (!take("(")) return expected("(");
    std::vector<std::string> values;
    do {
      TRY(values.emplace_back(), read_value());
    } while (take(","));
    if (!take(")")) return expected(")");
    if (const std::string broken = broken_matcher_rule(*matcher, values); !broken.empty()) {
      return core::fail(core::Errc::invalid, fmt::format("{} {}", matcher->name, broken));
    }
    if (matcher->name == "Host" && !values[0].contains('*')) {
      rule_.hosts.insert(core::lower_case(core::trimmed(values[0], ".")));
    } else {
      rule_.has_only_hosts = false;
    }
    return {};
  }

  std::string_view rest_;
  TraefikRule rule_;
  bool has_not_ = false;
  bool has_or_ = false;
};

}  // namespace

core::Result<TraefikRule> read_traefik_rule(std::string_view text) {
  return RuleReader(text).read();
}

}  // namespace drivers::discovery
