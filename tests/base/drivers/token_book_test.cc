#include "base/drivers/access/token_book.h"

#include <gtest/gtest.h>

namespace drivers::token_book_test {

const permit::Token kFirst{.name = "a", .grants = {}, .digest = "1"};
const permit::Token kRecreated{.name = "a", .grants = {}, .digest = "2"};
const permit::Token kOther{.name = "b", .grants = {}, .digest = "3"};

TEST(TokenBookTest, AWatchFiresOnceAndOnlyForItsOwnToken) {
  TokenBook book;
  book.replace({{"a", kFirst}, {"b", kOther}});
  int calls = 0;
  const TokenBook::Watch watch(book, kFirst, [&calls] { ++calls; });
  book.replace({{"a", kFirst}});
  EXPECT_EQ(calls, 0);
  book.replace({{"a", kRecreated}});
  EXPECT_EQ(calls, 1);
  book.replace({});
  EXPECT_EQ(calls, 1);
}

TEST(TokenBookTest, AWatchOfAJwtFiresOnlyAtItsExpiry) {
  const permit::Token jwt{.name = "jwt:a#b", .grants = {}, .expires_at_ms = 10, .is_jwt = true};
  TokenBook book;
  int calls = 0;
  const TokenBook::Watch watch(book, jwt, [&calls] { ++calls; });
  book.replace({{"a", kFirst}});
  book.expire(9);
  EXPECT_EQ(calls, 0);
  book.expire(10);
  book.expire(11);
  EXPECT_EQ(calls, 1);
}

TEST(TokenBookTest, AWatchOfARevokedTokenFiresAtOnce) {
  const TokenBook book;
  int calls = 0;
  const TokenBook::Watch watch(book, kFirst, [&calls] { ++calls; });
  EXPECT_EQ(calls, 1);
}

}  // namespace drivers::token_book_test
