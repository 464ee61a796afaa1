#include "containers/adapters/identity/recovery_key.h"

#include <gtest/gtest.h>

namespace adapters {
namespace {

TEST(RecoveryKeyTest, WhatIsSealedToItOpensWithItsSecretHalfAlone) {
  const std::string secret = make_recovery_secret();
  const std::string public_key = recovery_public_key(secret);
  EXPECT_EQ(public_key.size(), 64u);
  const auto sealed = seal_to_recovery_key(public_key, "key of the cluster");
  ASSERT_TRUE(sealed);
  EXPECT_EQ(sealed->find("key of"), std::string::npos);
  EXPECT_EQ(open_with_recovery_key(secret, *sealed), "key of the cluster");
  EXPECT_FALSE(open_with_recovery_key(make_recovery_secret(), *sealed));
  EXPECT_FALSE(open_with_recovery_key(secret, sealed->substr(1)));
  EXPECT_FALSE(open_with_recovery_key(secret, ""));
}

TEST(RecoveryKeyTest, AWrongDigitIsTold) {
  const std::string secret = make_recovery_secret();
  const std::string word = recovery_word(secret);
  EXPECT_EQ(word.size(), 21u + 72u);
  EXPECT_EQ(parse_recovery_word(word + "\n"), secret);
  std::string typed = word;
  for (char& c : typed) c = static_cast<char>(std::toupper(static_cast<unsigned char>(c)));
  EXPECT_EQ(parse_recovery_word(" " + typed.insert(40, " ")), secret);
  for (std::size_t i = 0; i < word.size(); ++i) {
    std::string wrong = word;
    wrong[i] = wrong[i] == '0' ? '1' : '0';
    EXPECT_FALSE(parse_recovery_word(wrong)) << i;
  }
  for (const std::string& wrong : {std::string(), word.substr(0, 92), word + "0", word + "00"}) {
    EXPECT_FALSE(parse_recovery_word(wrong)) << wrong;
  }
}

TEST(RecoveryKeyTest, NothingIsSealedToWhatIsNoKey) {
  for (const std::string& wrong :
       {std::string(), std::string(64, 'x'), std::string(62, '1'), std::string(64, '0')}) {
    EXPECT_FALSE(seal_to_recovery_key(wrong, "text")) << wrong;
  }
}

}  // namespace
}  // namespace adapters
