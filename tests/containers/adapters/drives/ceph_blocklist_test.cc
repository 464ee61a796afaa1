#include "containers/adapters/ceph/ceph_blocklist.h"

#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <map>

namespace adapters::ceph_blocklist_test {
namespace {

using std::chrono::seconds;
using testing::ElementsAre;

constexpr const char* kClient = "10.0.0.2:0/77";
constexpr const char* kNotice = "10.0.0.2:1/77";
constexpr const char* kInAnHour = "2031-01-01T00:30:00.000000+0000";

/// Like Ceph's monitors, keeps the old expiry when an entry is added again.
class CephBlocklistTest : public testing::Test {
 protected:
  core::Result<std::string> run(const std::vector<std::string>& words, core::Time timeout) {
    const bool is_dump = words.at(1) == "dump";
    const std::string call = is_dump ? "dump" : words.at(3) == kNotice ? "notice" : words.at(2);
    calls.push_back(call);
    const core::Time duration = slow.contains(call) ? slow[call] : seconds(1);
    now += std::min(duration, timeout);
    if (call == "rm") entries.erase(words.at(3));  // Even if the response is lost.
    if (duration > timeout) return core::fail(core::Errc::unknown, "timed out");
    if (call == "add" || call == "notice") {
      const long years = std::stol(words.at(4)) / (365 * 86400);
      entries.try_emplace(words[3],
                          fmt::format("{}-12-31T23:30:{:02}", 2030 + years, now / seconds(1)));
    }
    std::string dump = "epoch 9\nmodified 2030-12-31T23:30:00.000000+0000\n";
    for (const auto& [address, expiry] : entries)
      dump += fmt::format("blocklist {} expires {}\n", address, expiry);
    return is_dump ? dump : "";
  }

  core::Result<void> fence(const std::string& client = kClient) {
    const CephAccess ceph{.run = std::bind_front(&CephBlocklistTest::run, this),
                          .now = [this] { return now; },
                          .sleep =
                              [this](core::Time time) {
                                calls.emplace_back("wait");
                                now += time;
                                std::exchange(during_wait, [] {})();
                              }};
    return blocklist_client(ceph, client, seconds(58));
  }

  std::map<std::string, std::string> entries;
  std::map<std::string, core::Time> slow;
  std::function<void()> during_wait = [] {};
  std::vector<std::string> calls;
  core::Time now{};
};

TEST_F(CephBlocklistTest, ALongEntryIsReadBackAndNeverRemoved) {
  entries["10.0.0.2:0/777"] = kInAnHour;
  EXPECT_TRUE(fence());
  EXPECT_TRUE(fence());
  EXPECT_THAT(calls, ElementsAre("add", "dump", "add", "dump"));
}

TEST_F(CephBlocklistTest, AShortEntryIsReplacedAfterANotice) {
  entries[kClient] = kInAnHour;
  EXPECT_TRUE(fence());
  EXPECT_THAT(calls,
              ElementsAre("add", "dump", "notice", "dump", "rm", "add", "dump", "wait", "dump"));
  EXPECT_THAT(entries[kClient], testing::StartsWith("2040"));
}

TEST_F(CephBlocklistTest, AnotherNodesLateRemovalIsRepairedBeforeSuccess) {
  entries[kNotice] = "2040-01-01";
  during_wait = [this] { entries.erase(kClient); };
  EXPECT_TRUE(fence());
  EXPECT_THAT(calls, ElementsAre("add", "dump", "wait", "dump", "add", "dump", "wait", "dump"));
}

TEST_F(CephBlocklistTest, AnotherNodesReplacementRestartsTheWait) {
  entries[kNotice] = "2040-01-01";
  during_wait = [this] { entries[kClient] = "2041-01-01"; };
  EXPECT_TRUE(fence());
  EXPECT_THAT(calls, ElementsAre("add", "dump", "wait", "dump", "wait", "dump"));
}

TEST_F(CephBlocklistTest, AnOldReadPermitsNoRemoval) {
  entries[kClient] = kInAnHour;
  slow["dump"] = seconds(11);
  EXPECT_FALSE(fence());
  EXPECT_EQ(entries[kClient], kInAnHour);
  EXPECT_LE(now, seconds(58));
}

TEST_F(CephBlocklistTest, TheEntryIsAddedAfterARemovalThatTimedOut) {
  entries[kClient] = kInAnHour;
  slow["rm"] = seconds(100);
  EXPECT_TRUE(fence());
  EXPECT_THAT(entries[kClient], testing::StartsWith("2040"));
}

TEST_F(CephBlocklistTest, AnUnreadableExpiryIsNeitherTrustedNorRemoved) {
  entries[kClient] = "tomorrow";
  EXPECT_FALSE(fence());
  EXPECT_THAT(calls, ElementsAre("add", "dump"));
}

TEST_F(CephBlocklistTest, OnlyTheAddressOfASingleClientIsAccepted) {
  for (const char* client : {"", "10.0.0.2", "10.0.0.2:0/0", "10.0.0.2:6800/7", "--help:0/7",
                             "[:0/7", "0.0.0.0:0/7", "10.0.0.2:0/07", "10.0.0.2:0/4294967296"}) {
    EXPECT_FALSE(fence(client)) << client;
  }
  EXPECT_THAT(calls, ElementsAre());
  EXPECT_TRUE(fence("[fd00::2]:0/7"));
}

}  // namespace
}  // namespace adapters::ceph_blocklist_test
