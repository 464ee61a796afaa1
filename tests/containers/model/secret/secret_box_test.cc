#include "containers/model/secret/secret_box.h"

#include <gtest/gtest.h>

#include <string>

namespace container {
namespace {

const std::string kBoxKey(64, '7');

TEST(SecretBoxTest, WhatIsSealedIsOpenedByTheSameKeyAtTheSamePlace) {
  const SecretBox box(kBoxKey);
  for (const std::string& text : {std::string(), std::string("hunter2"), std::string(64, '\0'),
                                  std::string("ends with \x80"), std::string(100'000, 'x')}) {
    const std::string sealed = box.seal("shop/db", text);
    EXPECT_EQ(box.open("shop/db", sealed), text);
    EXPECT_EQ(SecretBox(kBoxKey).open("shop/db", sealed), text);
    EXPECT_EQ(box.open("shop/other", sealed).error().code, core::Errc::corrupt);
    EXPECT_EQ(SecretBox(std::string(64, '8')).open("shop/db", sealed).error().code,
              core::Errc::corrupt);
  }
}

TEST(SecretBoxTest, TheSameTextIsSealedTheSameOnlyAtTheSamePlace) {
  const SecretBox box(kBoxKey);
  EXPECT_EQ(box.seal("shop/db", "hunter2"), box.seal("shop/db", "hunter2"));
  EXPECT_NE(box.seal("shop/db", "hunter2"), box.seal("shop/db", "hunter3"));
  EXPECT_NE(box.seal("shop/db", "hunter2"), box.seal("shop/mail", "hunter2"));
}

TEST(SecretBoxTest, WhatIsSealedTellsNeitherTextNorLength) {
  const SecretBox box(kBoxKey);
  EXPECT_EQ(box.seal("shop/db", "hunter2").find("hunter2"), std::string::npos);
  EXPECT_EQ(box.seal("shop/db", "").size(), box.seal("shop/db", std::string(63, 'x')).size());
}

TEST(SecretBoxTest, EveryFlippedBitIsNoticed) {
  const SecretBox box(kBoxKey);
  const std::string good = box.seal("shop/db", "hunter2");
  for (std::size_t byte = 0; byte < good.size(); ++byte) {
    std::string bad = good;
    bad[byte] = static_cast<char>(bad[byte] ^ (1 << (byte % 8)));
    EXPECT_FALSE(box.open("shop/db", bad)) << byte;
    EXPECT_FALSE(box.open("shop/db", good.substr(0, byte))) << byte;
  }
}

}  // namespace
}  // namespace container
