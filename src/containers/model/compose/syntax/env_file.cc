#include "containers/model/compose/syntax/env_file.h"

#include <fmt/format.h>

#include <algorithm>
#include <string>

#include "base/core/encoding/ascii.h"
#include "containers/model/compose/limits.h"
#include "containers/model/compose/syntax/plain_text.h"

namespace container::compose {
namespace {

using core::Errc;
using core::fail;

bool is_blank(char c) {
  return c == ' ' || c == '\t';
}

/// `\n` and the like, as they stand in double quotes. A dollar sign that is escaped is none of a
/// variable's.
std::string unescape(std::string_view text) {
  std::string plain;
  for (std::size_t at = 0; at < text.size(); ++at) {
    if (text[at] != '\\' || at + 1 == text.size()) {
      plain += text[at];
      continue;
    }
    switch (const char next = text[++at]) {
      case 'n': plain += '\n'; break;
      case 'r': plain += '\r'; break;
      case 't': plain += '\t'; break;
      case '$': plain += "$$"; break;
      case '"':
      case '\\': plain += next; break;
      default: plain += {'\\', next};
    }
  }
  return plain;
}

class EnvReader {
 public:
  EnvReader(std::string_view text, const Interpolation& outer, Texts& into)
      : rest_(text), outer_(outer), into_(into) {}

  core::Result<std::size_t> read() {
    while (!rest_.empty()) {
      const std::string_view line = core::trimmed(rest_.substr(0, rest_.find('\n')));
      if (line.empty() || line.front() == '#') {
        next_line();
      } else {
        TRY_VOID(read_variable());
      }
    }
    return bytes_;
  }

 private:
  void next_line() {
    const auto end = rest_.find('\n');
    rest_ = end == std::string_view::npos ? std::string_view() : rest_.substr(end + 1);
    ++line_;
  }

  std::unexpected<core::Error> refuse(const std::string& why) const {
    return fail(Errc::invalid, fmt::format("line {}: {}", line_, why));
  }

  core::Result<void> read_variable() {
    while (is_blank(rest_.front())) rest_.remove_prefix(1);
    if (rest_.starts_with("export ") || rest_.starts_with("export\t")) rest_.remove_prefix(7);
    const std::string_view line = rest_.substr(0, rest_.find('\n'));
    const std::size_t end = line.find_first_of("=:");
    const std::string name(core::trimmed(line.substr(0, end)));
    const auto is_odd = [](char c) { return is_blank(c) || c == '"' || c == '\'' || c == '$'; };
    if (name.empty() || std::any_of(name.begin(), name.end(), is_odd)) {
      return refuse(fmt::format("`{}` is not a valid variable name", name));
    }
    if (end == std::string_view::npos) {
      if (const std::string* const value = outer_.find(name)) TRY_VOID(keep(name, *value));
      next_line();
      return {};
    }
    rest_.remove_prefix(end + 1);
    while (!rest_.empty() && is_blank(rest_.front())) rest_.remove_prefix(1);
    const bool is_quoted = rest_.starts_with('"') || rest_.starts_with('\'');
    TRY(const std::string value, is_quoted ? take_quoted() : take_plain());
    return keep(name, value);
  }

  core::Result<void> keep(const std::string& name, const std::string& value) {
    bytes_ += name.size() + value.size();
    if (bytes_ > kMostExpanded) {
      return fail(Errc::limit,
                  fmt::format("line {}: the file exceeds {} bytes after variable substitution",
                              line_, kMostExpanded));
    }
    into_[name] = value;
    return {};
  }

  core::Result<std::string> take_plain() {
    std::string_view value = rest_.substr(0, rest_.find('\n'));
    value = value.substr(0, value.find(" #"));
    TRY(auto expanded, expand(core::trimmed(value)));
    next_line();
    return expanded;
  }

  /// May go over several lines.
  core::Result<std::string> take_quoted() {
    const char quote = rest_.front();
    std::size_t end = 1;
    while (end < rest_.size() && rest_[end] != quote) end += rest_[end] == '\\' ? 2 : 1;
    if (end >= rest_.size()) return refuse("missing closing quote");
    const std::string_view inside = rest_.substr(1, end - 1);
    std::string value;
    if (quote == '"') {
      TRY(value, expand(unescape(inside)));
    } else {
      for (std::size_t at = 0; at < inside.size(); ++at) {
        if (inside.substr(at, 2) != "\\'") value += inside[at];
      }
    }
    line_ += std::count(inside.begin(), inside.end(), '\n');
    rest_.remove_prefix(end + 1);
    const std::string_view left = core::trimmed(rest_.substr(0, rest_.find('\n')));
    if (!left.empty() && left.front() != '#')
      return refuse("unexpected text after the closing quote");
    next_line();
    return value;
  }

  core::Result<std::string> expand(std::string_view text) {
    Interpolation from;
    from.find = [this](const std::string& name) -> const std::string* {
      if (const std::string* const value = outer_.find(name)) return value;
      const auto found = into_.find(name);
      return found == into_.end() ? nullptr : &found->second;
    };
    auto expanded = interpolate(text, from);
    if (!expanded) return refuse(expanded.error().context);
    return expanded;
  }

  std::string_view rest_;
  const Interpolation& outer_;
  Texts& into_;
  std::ptrdiff_t line_ = 1;
  std::size_t bytes_ = 0;
};

}  // namespace

core::Result<std::size_t> read_env_file(std::string_view text, const Interpolation& outer,
                                        Texts& into) {
  const auto plain = plain_text(text);
  if (!plain) return fail(Errc::invalid, text_of(plain.error()));
  return EnvReader(*plain, outer, into).read();
}

}  // namespace container::compose
