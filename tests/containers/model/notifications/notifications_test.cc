#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/core/encoding/codec.h"
#include "base/log/entry.h"
#include "containers/model/health/bounded_line.h"
#include "containers/model/health/cluster_problems.h"
#include "containers/model/notifications/problem_watch.h"
#include "tests/base/support/golden.h"
#include "tests/containers/model/state/stored_files.h"
#include "tests/containers/support/container_world.h"

namespace container::notifications_test {
namespace {

using cluster::Problem;
using cluster::Problems;
using cmdlog::Verdict;
using core::Index;
using testing::ElementsAre;
using testing::IsEmpty;
using enum cluster::Severity;

Problem found(std::string kind, std::string subject = "", cluster::Severity severity = warning,
              bool is_consequence = false) {
  return {std::move(kind), std::move(subject), severity, "text", "remedy", 7, is_consequence};
}

const Problem kDeadNode = found("node-unreachable", "b", critical);
const Problem kFailedService = found("service-failed", "shop.db", critical, true);
const Problem kLowDisk = found("disk-low", "b");

class NotificationsTest : public testing::Test {
 protected:
  NotificationsTest() {
    world_.upgrade();
    add("ops");
  }

  const Notifications& state() const { return world_.state().notifications; }
  const WebhookRow& row(const std::string& name = "ops") const { return state().webhooks.at(name); }

  Verdict add(const std::string& name, cluster::Severity least = unknown, std::string url = "url") {
    return world_.run(SetWebhook{name, {WebhookFormat::json, std::move(url), least}, 1}).verdict;
  }

  Verdict record(Problems present, Words ended = {}) {
    const RecordProblems command{world_.lead(), state().recorded, std::move(present),
                                 std::move(ended), 2};
    return world_.run(command).verdict;
  }

  Verdict finish(const std::string& failure = "") {
    return world_.run(ReportDelivery{"ops", row().version, row().outbox[0]->index, failure})
        .verdict;
  }

  /// Observes the problems once a second, as the leader does.
  void pass(int seconds, const Problems& present = {}, bool leads = true) {
    for (int i = 0; i < seconds; ++i) {
      now_ += std::chrono::seconds(1);
      watch_.observe(state(), present, now_);
      auto plan = watch_.plan(state());
      if (!plan || !leads) continue;
      plan->lead = world_.lead();
      world_.apply(*plan);
    }
  }

  /// One line for each queued message, with a sign for the kind of each change.
  Words messages(const std::string& name = "ops") const {
    Words lines;
    for (const auto& message : row(name).outbox) {
      std::string& line = lines.emplace_back();
      for (const ProblemChange& change : message->changes) {
        line += std::string_view("+^=-").at(static_cast<std::size_t>(change.kind)) +
                change.problem.id();
      }
    }
    return lines;
  }

  tests::ContainerWorld world_;
  ProblemWatch watch_;
  core::Time now_{};
};

TEST_F(NotificationsTest, ANodeAndItsServicesGiveOneMessageWithin25Seconds) {
  pass(16, {kDeadNode});
  pass(8, {kDeadNode, kFailedService});
  EXPECT_THAT(messages(), ElementsAre("+node-unreachable:b+service-failed:shop.db"));
  pass(600, {kDeadNode, kFailedService, found("service-failed", "late", critical, true)});
  pass(47);
  EXPECT_EQ(messages().size(), 1U);
  pass(60);
  EXPECT_EQ(messages().back(), "-node-unreachable:b-service-failed:shop.db");
  EXPECT_EQ(messages().size(), 2U);
}

TEST_F(NotificationsTest, OnlyAServiceThatHasLostItsNodeIsAConsequence) {
  world_.deploy("shop", tests::stack({tests::service("lost"), tests::service("moved")}));
  world_.place("shop.lost.1", 2);
  world_.place("shop.moved.1", 2);
  world_.set_reachable(2, false);
  world_.withdraw("shop.lost.1");
  world_.withdraw("shop.moved.1");
  world_.place("shop.moved.1", 3);
  Problems failed{found("service-failed", "shop.lost"), found("service-failed", "shop.moved")};
  mark_lost_services(world_.state(), "shop", failed);
  EXPECT_TRUE(failed[0].is_consequence);
  EXPECT_FALSE(failed[1].is_consequence);
}

TEST_F(NotificationsTest, TheSymptomsOfAFailingAndReturningNodeGiveNoMessage) {
  pass(20, {found("node-impaired", "b")});
  pass(27, {kDeadNode});
  pass(10, {found("node-impaired", "b")});
  EXPECT_THAT(messages(), ElementsAre("+node-unreachable:b"));
}

TEST_F(NotificationsTest, ADrainedNodeIsAnnouncedAsSoonAsAnother) {
  pass(24, {found("node-unreachable", "b", warning)});
  EXPECT_THAT(messages(), ElementsAre("+node-unreachable:b"));
}

TEST_F(NotificationsTest, AWarningWaitsForTheCriticalProblemThatFollowsIt) {
  pass(44, {kLowDisk});
  pass(24, {kLowDisk, kDeadNode});
  EXPECT_THAT(messages(), ElementsAre("+node-unreachable:b+disk-low:b"));
}

TEST_F(NotificationsTest, ABriefProblemIsAnnouncedOnlyIfItIsCritical) {
  pass(4, {kDeadNode});
  pass(15, {kLowDisk});
  pass(40, {found("no-report", "", unknown)});
  pass(100);
  EXPECT_THAT(messages(), IsEmpty());
  pass(8, {kDeadNode});
  pass(100);
  EXPECT_THAT(messages(), ElementsAre("+node-unreachable:b", "-node-unreachable:b"));
}

TEST_F(NotificationsTest, AConsequenceThatOutlastsItsCauseIsAnnounced) {
  pass(30, {kDeadNode});
  pass(100, {kDeadNode, kFailedService});
  pass(30, {found("service-failed", "shop.db", critical)});
  EXPECT_THAT(messages(), ElementsAre("+node-unreachable:b", "+service-failed:shop.db"));
}

TEST_F(NotificationsTest, AConsequenceThatIsWorseThanAllAnnouncedProblemsIsAnnounced) {
  pass(50, {kLowDisk});
  pass(30, {kLowDisk, kFailedService});
  EXPECT_THAT(messages(), ElementsAre("+disk-low:b", "+service-failed:shop.db"));
}

TEST_F(NotificationsTest, OnlyARiseOfTheSeverityIsAnnounced) {
  add("pager", critical);
  for (const auto severity : {warning, critical, warning, critical})
    pass(60, {found("x", "", severity)});
  pass(60);
  EXPECT_THAT(messages(), ElementsAre("+x", "^x", "-x"));
  EXPECT_THAT(messages("pager"), ElementsAre("^x", "-x"));
}

TEST_F(NotificationsTest, AProblemThatFlapsForADayGivesAtMostSixMessages) {
  for (const int period : {10, 60, 600}) {
    for (int second = 0; second < 24 * 3600; second += 2 * period) {
      pass(period, {kDeadNode});
      pass(period);
    }
    pass(2 * 3600);
    EXPECT_EQ(messages().size(), period == 10 ? 2U : period == 60 ? 4U : 6U);
    EXPECT_THAT(state().open, IsEmpty());
    while (!row().outbox.empty()) finish();
  }
}

TEST_F(NotificationsTest, ANewLeaderAnnouncesAtOnceWhatItSawAsAFollower) {
  pass(25, {kDeadNode}, false);
  pass(1, {kDeadNode});
  EXPECT_THAT(messages(), ElementsAre("+node-unreachable:b"));
}

TEST_F(NotificationsTest, NoProblemEndsWithoutEvidence) {
  pass(50, {kLowDisk});
  now_ += std::chrono::hours(1);  // Without a quorum.
  pass(40);
  watch_ = {};  // A restart.
  pass(40);
  pass(600, {kDeadNode});
  EXPECT_TRUE(state().open.contains(kLowDisk.id()));
  pass(60);
  EXPECT_THAT(state().open, IsEmpty());
}

TEST_F(NotificationsTest, ManyProblemsOfOneKindHideNoOther) {
  Problems many;
  for (int i = 0; i < 1100; ++i) many.push_back(found("a", std::to_string(i), critical));
  pass(30, many);
  EXPECT_EQ(row().outbox[0]->omitted, kMaxOpenProblemsOfKind - kMaxChangesInNotification);
  many.push_back(kLowDisk);
  pass(50, many);
  EXPECT_EQ(messages().back(), "+disk-low:b");
}

TEST_F(NotificationsTest, TextsAreBoundedLinesOfValidUtf8) {
  EXPECT_EQ(bounded_line("a\r\nb\xFF\xC3\xA4", 10), "a  b?\xC3\xA4");
  EXPECT_EQ(bounded_line("x\xC2\x9By\xC2\xA0", 10), "x y\xC2\xA0");
  EXPECT_EQ(bounded_line("x\xE2\x80\xAEy\xE2\x80\xACz\xE2\x80\xAF", 20), "x y z\xE2\x80\xAF");
  EXPECT_EQ(bounded_line("ab\xC3\xA4xyz", 6), "ab...");
  Problem large = kLowDisk;
  large.subject = large.text = large.remedy = std::string(5000, 'x');
  EXPECT_EQ(record({large}), Verdict::invalid);
  pass(300, {large});
  EXPECT_EQ(messages().size(), 1U);
}

TEST_F(NotificationsTest, TheRecordedStartReplacesTheLocalOne) {
  record({kLowDisk});
  Problems local{kLowDisk, kDeadNode};
  for (Problem& one : local) one.since_ms = 99;
  use_recorded_starts(state(), local);
  EXPECT_EQ(local[0].since_ms, 7);
  EXPECT_EQ(local[1].since_ms, 99);
}

TEST_F(NotificationsTest, ANewWebhookReceivesTheOpenProblemsOfItsSeverity) {
  record({kLowDisk, found("few-voters", "", notice), found("webhook-failing", "new")});
  add("new");
  add("all", notice);
  add("pager", critical);
  EXPECT_THAT(messages("new"), ElementsAre("=disk-low:b"));
  EXPECT_THAT(messages("all"), ElementsAre("=disk-low:b=webhook-failing:new=few-voters"));
  EXPECT_THAT(messages("pager"), IsEmpty());
  EXPECT_EQ(add("new"), Verdict::redundant);
}

TEST_F(NotificationsTest, TheNextMessageCountsTheDroppedOnes) {
  for (std::size_t i = 0; i < kMaxQueuedNotifications + 2; ++i) record({found(std::to_string(i))});
  EXPECT_EQ(row().outbox.size(), kMaxQueuedNotifications);
  EXPECT_EQ(finish("refused"), Verdict::applied);
  EXPECT_EQ(messages()[0], "+3");
  EXPECT_EQ(row().outbox[0]->dropped, 3U);
  EXPECT_EQ(row().failure, "refused");
  while (row().outbox.size() > 1) finish();
  EXPECT_EQ(row().failure, "");
  EXPECT_EQ(finish("refused"), Verdict::invalid);
}

TEST_F(NotificationsTest, OutdatedAndInvalidCommandsAreRefused) {
  record({kLowDisk});
  const auto verdict = [this](const Command& command) { return world_.run(command).verdict; };
  EXPECT_EQ(verdict(RecordProblems{world_.lead(), Index{}, {kDeadNode}}), Verdict::changed_since);
  EXPECT_EQ(verdict(RecordProblems{Index{1}, state().recorded, {kDeadNode}}),
            Verdict::changed_since);
  EXPECT_EQ(record({kLowDisk}, {"other"}), Verdict::redundant);
  EXPECT_EQ(verdict(ReportDelivery{"ops", Index{1}, state().recorded}), Verdict::changed_since);
  EXPECT_EQ(verdict(ReportDelivery{"other"}), Verdict::not_found);
  EXPECT_EQ(verdict(ReportDelivery{""}), Verdict::not_found);
  EXPECT_EQ(finish(std::string(kMaxProblemTextBytes + 1, 'x')), Verdict::invalid);
  EXPECT_EQ(verdict(RemoveWebhook{"other"}), Verdict::not_found);
  EXPECT_EQ(verdict(SetHeartbeat{"url", 0}), Verdict::invalid);
  EXPECT_EQ(verdict(SetHeartbeat{"", 0}), Verdict::redundant);
  EXPECT_EQ(add("a b"), Verdict::invalid);
  EXPECT_EQ(add("a", unknown, ""), Verdict::invalid);
  EXPECT_EQ(add("a", unknown, std::string(kMaxEncryptedUrlBytes + 1, 'x')), Verdict::invalid);
  for (std::size_t i = 1; i < kMaxWebhooks; ++i) add(std::to_string(i));
  EXPECT_EQ(add("ninth"), Verdict::invalid);
  EXPECT_EQ(add("ops", critical), Verdict::applied);
  Problems many;
  for (std::size_t i = 0; i < kMaxOpenProblems; ++i) many.push_back(found(std::to_string(i)));
  EXPECT_EQ(record(many), Verdict::invalid);
}

TEST_F(NotificationsTest, ASnapshotAndAForcedRecoveryKeepTheState) {
  record({kLowDisk});
  const Notifications before = state();
  EXPECT_EQ(decode_snapshot(tests::snapshot_of(world_.state())), world_.state());
  world_.fall_back_to(2);
  EXPECT_EQ(state(), before);
}

TEST(StoredNotificationsTest, TheCommandsAndTheStateOfLevel11KeepTheirEncoding) {
  const WebhookSettings settings{WebhookFormat::ntfy, "url", critical};
  const std::vector<Command> commands{
      SetWebhook{"ops", settings, 1}, RemoveWebhook{"ops", 2}, SetHeartbeat{"url", 3, 4},
      RecordProblems{Index{5}, Index{6}, {kFailedService}, {"x"}, 8},
      ReportDelivery{"ops", Index{9}, Index{10}, "why"}};
  tests::ContainerWorld older;
  older.upgrade(10);
  Words written;
  for (const Command& command : commands) {
    EXPECT_EQ(format_of(command), 11U);
    EXPECT_FALSE(older.run(command).holds());
    written.push_back(cmdlog::encode_entry(cmdlog::Service::container, command));
    EXPECT_EQ(cmdlog::decode_entry<Command>(cmdlog::Service::container, written.back()), command);
  }
  const Notification message{Index{11}, 12, {{ProblemChange::Kind::ended, kLowDisk}}, 13, 14};
  written.push_back(core::encoded(Notifications{{{"ops", {settings, Index{15}, {message}, "why"}}},
                                                {"url", 16, Index{17}, "why"},
                                                {{kDeadNode.id(), kDeadNode}},
                                                Index{18}}));
  const std::string file = tests::file_of(written);
  EXPECT_EQ(tests::golden("containers/container_notifications_11.bin", file), file);
}

}  // namespace
}  // namespace container::notifications_test
