#include "streams/protocol/http/stored_name.h"

#include <gtest/gtest.h>

#include <set>

#include "streams/model/topic.h"
#include "streams/protocol/http/target.h"

namespace durable {
namespace {

TEST(StoredNameTest, AnOrdinaryNameIsStoredAsItIs) {
  for (const std::string name : {"a", "a//b", "__accessible", "__groups-x", "a/__groups", "__ds"}) {
    EXPECT_EQ(stored_name(name), name);
    EXPECT_EQ(public_name(name), name);
    EXPECT_FALSE(is_legacy_name(name)) << name;
  }
}

TEST(StoredNameTest, AClientsStreamNeverGetsTheNameOfAnInternalOne) {
  std::set<std::string> seen;
  for (const std::string name :
       {"__groups", "__groups/", "__groups/0", "__access", "__access/", "__access/tokens/root"}) {
    const std::string stored = stored_name(name);
    EXPECT_TRUE(seen.insert(stored).second) << name;
    EXPECT_EQ(public_name(stored), name);
    EXPECT_TRUE(is_legacy_name(stored)) << name;
    EXPECT_FALSE(is_reserved(stored) || stream::is_topic_name(stored)) << name;
    for (std::size_t length = 0; length <= name.size(); ++length) {
      EXPECT_TRUE(stored.starts_with(stored_prefix(name.substr(0, length)))) << name << length;
    }
  }
}

TEST(StoredNameTest, TheLongestNameDoesNotGrow) {
  std::string name = "__groups/";
  name.resize(kMaxStreamName, 'x');
  EXPECT_EQ(stored_name(name).size(), kMaxStreamName);
}

}  // namespace
}  // namespace durable
