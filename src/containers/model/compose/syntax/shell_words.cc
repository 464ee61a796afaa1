#include "containers/model/compose/syntax/shell_words.h"

#include <utility>

namespace container::compose {
namespace {

using core::Errc;
using core::fail;

constexpr std::string_view kOperators = ";&|<>";

bool is_space(char c) {
  return c == ' ' || c == '\t' || c == '\n' || c == '\r';
}

/// A word in the making. Whether there is one is not the same as whether it has text: ''.
class WordList {
 public:
  void add(char c) {
    word_ += c;
    is_begun_ = true;
  }
  void begin() { is_begun_ = true; }
  void end() {
    if (std::exchange(is_begun_, false)) words_.push_back(std::exchange(word_, {}));
  }
  /// `2>` begins with a digit that is no word of its own.
  void drop_descriptor() {
    if (!word_.empty() && word_.front() >= '0' && word_.front() <= '9') {
      word_.clear();
      is_begun_ = false;
    }
  }
  bool ends_in_dollar() const { return word_.ends_with('$'); }
  Words take() {
    end();
    return std::move(words_);
  }

 private:
  Words words_;
  std::string word_;
  bool is_begun_ = false;
};

}  // namespace

core::Result<ShellWords> split_words(std::string_view line) {
  WordList list;
  char quote = '\0';  // The open one: ' " ` or, for $(, a parenthesis.
  for (std::size_t at = 0; at < line.size(); ++at) {
    const char c = line[at];
    if (c == '\\' && quote != '\'') {
      if (++at == line.size())
        return fail(Errc::invalid, "the command ends with an unescaped backslash");
      list.add(line[at]);
    } else if (quote != '\0') {
      const char close = quote == '(' ? ')' : quote;
      const bool is_kept = quote == '(' || quote == '`';
      if (c == close) quote = '\0';
      if (c != close || is_kept) list.add(c);
      list.begin();
    } else if (is_space(c)) {
      list.end();
    } else if (c == '\'' || c == '"') {
      quote = c;
    } else if (c == '`' || (c == '(' && list.ends_in_dollar())) {
      quote = c;
      list.add(c);
    } else if (c == '(' || c == ')') {
      return fail(
          Errc::invalid,
          "the command has an unquoted parenthesis: quote it, or wrap the command in sh -c '...'");
    } else if (kOperators.find(c) != std::string_view::npos) {
      if (c == '>') list.drop_descriptor();
      const auto end = line.find_first_not_of(kOperators, at);
      return ShellWords{list.take(), std::string(line.substr(at, end - at))};
    } else {
      list.add(c);
    }
  }
  if (quote != '\0') return fail(Errc::invalid, "the command is missing a closing quote");
  return ShellWords{list.take(), ""};
}

}  // namespace container::compose
