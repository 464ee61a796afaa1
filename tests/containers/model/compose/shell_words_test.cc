#include "containers/model/compose/syntax/shell_words.h"

#include <gtest/gtest.h>

namespace container::compose {
namespace {

Words words_of(std::string_view line) {
  const auto split = split_words(line);
  return split ? split->words : Words{"refused", split.error().context};
}

TEST(ShellWordsTest, QuotesAndBackslashesKeepWordsTogether) {
  EXPECT_EQ(words_of("a  b\tc\n"), (Words{"a", "b", "c"}));
  EXPECT_EQ(words_of("'a b' \"c d\" e\\ f"), (Words{"a b", "c d", "e f"}));
  EXPECT_EQ(words_of("a'b'\"c\"d"), (Words{"abcd"}));
  EXPECT_EQ(words_of("'' \"\" x"), (Words{"", "", "x"}));
  EXPECT_EQ(words_of(R"('a\b' "a\"b" \\)"), (Words{"a\\b", "a\"b", "\\"}));
  EXPECT_EQ(words_of(""), Words{});
}

TEST(ShellWordsTest, ThereIsNoShellBehindIt) {
  EXPECT_EQ(words_of("echo $HOME *.txt ~ {a,b}"), (Words{"echo", "$HOME", "*.txt", "~", "{a,b}"}));
  EXPECT_EQ(words_of("echo `date +%s` $(date +%s)"), (Words{"echo", "`date +%s`", "$(date +%s)"}));
}

TEST(ShellWordsTest, WhatAShellWouldDoNextIsDroppedAndNamed) {
  const auto split = split_words("a b && c");
  ASSERT_TRUE(split.has_value());
  EXPECT_EQ(split->words, (Words{"a", "b"}));
  EXPECT_EQ(split->ended_by, "&&");
  EXPECT_EQ(split_words("a 2>/dev/null")->words, Words{"a"});
  EXPECT_EQ(split_words("a 'b && c'")->ended_by, "");
}

TEST(ShellWordsTest, WhatIsNotClosedIsRefused) {
  for (const char* line : {"'a", "\"a", "`a", "$(a", "a\\", "(a)", "a)"}) {
    EXPECT_FALSE(split_words(line).has_value()) << line;
  }
}

}  // namespace
}  // namespace container::compose
