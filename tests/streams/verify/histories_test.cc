#include <gtest/gtest.h>

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <set>

#include "streams/verify/life_judge.h"
#include "tests/base/support/source_dir.h"

namespace app::verify {
namespace {

// Each file in tests/streams/verify/histories has comments, a line `expect VERDICT`, and a history.
// The verdict is `good`, or the kind of fault that the judge must report. An optional line
// `good with recovery` means that `verify --recovery` must accept the history.

struct Recorded {
  std::string name;
  std::string expected;
  std::string expected_with_recovery;
  History history;
};

Recorded load(const std::filesystem::path& path) {
  Recorded recorded;
  recorded.name = path.stem().string();
  std::ifstream file(path);
  for (std::string line; std::getline(file, line);) {
    if (line.starts_with('#')) continue;
    if (line.starts_with("expect ")) {
      recorded.expected = recorded.expected_with_recovery = line.substr(7);
      continue;
    }
    if (line == "good with recovery") {
      recorded.expected_with_recovery = "good";
      continue;
    }
    const auto added = add_line(recorded.history, line);
    EXPECT_TRUE(added.has_value()) << path << ": " << added.error().context;
  }
  return recorded;
}

std::vector<Recorded> load_all() {
  std::vector<Recorded> all;
  const auto folder = std::filesystem::path(tests::source_dir()) / "tests/streams/verify/histories";
  for (const auto& entry : std::filesystem::directory_iterator(folder)) {
    if (entry.path().extension() == ".history") all.push_back(load(entry.path()));
  }
  return all;
}

TEST(HistoriesTest, EachIsJudgedAsItsFileSays) {
  for (const Recorded& recorded : load_all()) {
    const auto finding = judge_life("", recorded.history);
    EXPECT_EQ(finding ? name_of(finding->fault) : "good", recorded.expected)
        << recorded.name << ": " << (finding ? finding->what : "");
  }
}

TEST(HistoriesTest, ARecoveryExcusesOnlyTheFilesThatSaySo) {
  for (const Recorded& recorded : load_all()) {
    const auto finding = judge_life("", recorded.history, Recovery::possible);
    EXPECT_EQ(finding ? name_of(finding->fault) : "good", recorded.expected_with_recovery)
        << recorded.name;
  }
}

TEST(HistoriesTest, ThereIsOneForEveryKindOfFault) {
  std::set<std::string> expected;
  for (const Recorded& recorded : load_all()) expected.insert(recorded.expected);
  for (const Fault fault : kAllFaults)
    EXPECT_TRUE(expected.contains(name_of(fault))) << name_of(fault);
  EXPECT_TRUE(expected.contains("good"));
}

TEST(HistoriesTest, EachReadsBackFromTheLinesItIsWrittenAs) {
  for (const Recorded& recorded : load_all()) {
    History again;
    for (const HistoryEvent& event : recorded.history.events()) {
      const std::string line = event.is_reply
                                   ? text_of(event.call, *recorded.history.reply_to(event.call))
                                   : text_of(event.call, recorded.history.call_of(event.call));
      ASSERT_TRUE(add_line(again, line).has_value()) << line;
    }
    EXPECT_EQ(again, recorded.history) << recorded.name;
  }
}

// Each round leaves open whether its record was there. With 2^60 pasts this would never end.
TEST(HistoriesTest, WhatNobodyKnowsOfADeletedStreamIsForgotten) {
  History history;
  for (std::uint32_t round = 0; round < 60; ++round) {
    history.reply(history.call({.verb = Verb::create, .stream = "a"}), {.status = 201});
    history.reply(history.call({.verb = Verb::append, .stream = "a", .record = round}), {});
    history.reply(history.call({.verb = Verb::remove, .stream = "a"}), {.status = 204});
  }
  EXPECT_FALSE(judge_life("", history));
}

TEST(HistoriesTest, LinesThatMakeNoSenseAreRefused) {
  for (const char* line : {"", "call", "call 1 read a", "call 0 dance a", "call 0 read",
                           "call 0 append a record=x", "reply 0 200", "call 0 read a nonsense=1"}) {
    History history;
    EXPECT_FALSE(add_line(history, line).has_value()) << line;
  }
}

}  // namespace
}  // namespace app::verify
