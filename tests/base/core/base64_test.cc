#include "base/core/encoding/base64.h"

#include <gtest/gtest.h>

namespace core {
namespace {
namespace base64_test {

std::string encoded(std::string_view bytes, Base64 alphabet = Base64::standard) {
  std::string text;
  append_base64(bytes, text, alphabet);
  return text;
}

TEST(Base64Test, AgreesWithThePublishedVectors) {  // RFC 4648, section 10.
  const std::string_view texts[] = {"", "Zg==", "Zm8=", "Zm9v", "Zm9vYg==", "Zm9vYmE=", "Zm9vYmFy"};
  for (std::size_t length = 0; length < std::size(texts); ++length) {
    const std::string_view bytes = std::string_view("foobar").substr(0, length);
    EXPECT_EQ(encoded(bytes), texts[length]);
    EXPECT_EQ(decode_base64(texts[length]), bytes);
  }
}

TEST(Base64Test, EachAlphabetTakesItsOwnLettersAlone) {
  constexpr std::string_view kBytes = "\xfb\xff";
  EXPECT_EQ(encoded(kBytes), "+/8=");
  EXPECT_EQ(encoded(kBytes, Base64::url), "-_8=");
  EXPECT_EQ(decode_base64("-_8=", Base64::url), kBytes);
  EXPECT_EQ(decode_base64("-_8="), std::nullopt);
  EXPECT_EQ(decode_base64("+/8=", Base64::url), std::nullopt);
}

TEST(Base64Test, WhatIsCutShortOrHasOtherLettersIsRefused) {
  for (const char* text : {"Zg=", "Zg", "Z===", "Zm 9", "Zm=v"}) {
    EXPECT_EQ(decode_base64(text), std::nullopt) << text;
  }
}

}  // namespace base64_test
}  // namespace
}  // namespace core
