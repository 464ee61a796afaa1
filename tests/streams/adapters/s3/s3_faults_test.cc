#include <gtest/gtest.h>

#include <filesystem>
#include <memory>
#include <string>

#include "base/adapters/clock/asio_timers.h"
#include "streams/adapters/s3/probe_bucket.h"
#include "streams/adapters/s3/s3_store.h"
#include "tests/base/support/place.h"
#include "tests/streams/support/fault_proxy.h"
#include "tests/streams/support/s3_server.h"

namespace adapters {
namespace {

using core::Errc;
using tests::Fate;
using tests::FaultProxy;
using tests::SeenRequest;

/// The machine's clock, an hour late.
class LateTimers final : public ports::Timers {
 public:
  core::Time now() const override { return timers_.now(); }
  core::WallMs wall_now() const override { return timers_.wall_now() - 3600 * 1000; }
  ports::Task<void> sleep_until(core::Time wake_at) override {
    return timers_.sleep_until(wake_at);
  }

 private:
  AsioTimers timers_;
};

s3::Options impatient() {
  s3::Options options;
  options.backoff = {std::chrono::milliseconds(1), std::chrono::milliseconds(4),
                     std::chrono::seconds(20)};
  options.most_tries = 4;
  return options;
}

/// A store behind a proxy, and one that reaches the server past it.
class S3FaultsTest : public testing::Test {
 protected:
  template <class T>
  T run(ports::Task<T> task) {
    return place_.run(std::move(task));
  }
  core::Result<void> put(const std::string& name, const std::string& content) {
    return run(store_->put_if_absent(name, {core::Bytes(content)}));
  }
  std::string content(const std::string& name) {
    const auto bytes = run(direct_->get_range(name, 0, 1 << 20));
    return bytes ? std::string(bytes->view()) : core::name_of(bytes.error().code);
  }
  /// This becomes of the first `count` requests that `match`, and the others pass.
  void script(int count, const std::string& match, const Fate& fate) {
    proxy_.set_script([count, match, fate](const SeenRequest& request) mutable {
      const std::string line = request.method + " " + request.target;
      if (line.find(match) == std::string::npos || count-- <= 0) return tests::pass();
      return fate;
    });
  }
  std::unique_ptr<S3Store> open(std::uint16_t port, s3::Options options, ports::Timers& timers) {
    return std::make_unique<S3Store>(server_.make_bucket("faults", port),
                                     tests::S3Server::settings(), timers, core::Random(++seed_),
                                     std::move(options));
  }

  tests::S3Server server_;
  FaultProxy proxy_{server_.port()};
  tests::RealPlace place_;
  AsioTimers timers_;
  std::uint64_t seed_ = 0;
  std::unique_ptr<S3Store> store_ = open(proxy_.port(), impatient(), timers_);
  std::unique_ptr<S3Store> direct_ = open(server_.port(), {}, timers_);
};

TEST_F(S3FaultsTest, AnAnswerThatWasLostIsFoundToBeOurOwnSuccess) {
  script(1, "PUT", tests::lose_answer());
  EXPECT_TRUE(put("a", "mine"));
  EXPECT_EQ(content("a"), "mine");
  EXPECT_GE(store_->counters().retries, 1u);
}

TEST_F(S3FaultsTest, TheSameBytesOfSomebodyElseAreNotOurs) {
  ASSERT_TRUE(run(direct_->put_if_absent("a", {core::Bytes(std::string("same"))})));
  script(1, "PUT", tests::lose_answer());
  EXPECT_EQ(put("a", "same").error().code, Errc::conflict);
}

TEST_F(S3FaultsTest, ARequestThatWasLostIsSentAgain) {
  script(2, "PUT", tests::lose());
  EXPECT_TRUE(put("a", "mine"));
  EXPECT_EQ(content("a"), "mine");
}

TEST_F(S3FaultsTest, AConflictOfRequestsIsTriedAgain) {
  script(2, "PUT", tests::refuse(409, "ConditionalRequestConflict"));
  EXPECT_TRUE(put("a", "mine"));
  EXPECT_EQ(store_->counters().of(s3::RequestKind::put), 3u);
}

TEST_F(S3FaultsTest, ABusyStoreIsTriedSoOftenAndThenUnavailable) {
  script(1000, "PUT", tests::refuse(503, "SlowDown"));
  EXPECT_EQ(put("a", "mine").error().code, Errc::unavailable);
  EXPECT_EQ(store_->counters().of(s3::RequestKind::put), 4u);
  EXPECT_EQ(store_->counters().failures, 4u);
  script(3, "PUT", tests::refuse(503, "SlowDown"));
  EXPECT_TRUE(put("a", "mine"));
}

TEST_F(S3FaultsTest, WhatMayHaveHappenedIsUnknown) {
  script(1000, "", tests::refuse(500, "InternalError"));
  EXPECT_EQ(put("a", "mine").error().code, Errc::unknown);
  script(1000, "", tests::lose());
  EXPECT_EQ(put("a", "mine").error().code, Errc::unknown);
}

TEST_F(S3FaultsTest, AServerThatIsSilentIsGivenUp) {
  s3::Options options = impatient();
  options.timeout = std::chrono::milliseconds(500);
  store_ = open(proxy_.port(), options, timers_);
  script(1, "PUT", tests::silence());
  EXPECT_TRUE(put("a", "mine"));
  EXPECT_GE(store_->counters().retries, 1u);
}

TEST_F(S3FaultsTest, ASmallReadThatIsNotAnsweredIsAskedForOnceMore) {
  ASSERT_TRUE(put("a", "mine"));
  script(1, "GET", tests::silence());
  const core::Time begun = timers_.now();
  const auto read = run(store_->get_range("a", 0, 100));
  ASSERT_TRUE(read);
  EXPECT_EQ(read->view(), "mine");
  EXPECT_LT(timers_.now() - begun, s3::Options().timeout / 2);
  EXPECT_EQ(store_->counters().of(s3::RequestKind::get), 1u) << "the first one was never answered";
}

TEST_F(S3FaultsTest, AReadOfSeveralBlocksIsRepeatedIfNoContentArrives) {
  const std::string blocks(4 << 20, 'b');
  ASSERT_TRUE(put("a", blocks));
  script(1, "GET", tests::silence());
  const auto read = run(store_->get_range("a", 0, blocks.size()));
  ASSERT_TRUE(read);
  EXPECT_TRUE(read->view() == blocks);
  EXPECT_EQ(store_->counters().retries, 1u);
  EXPECT_EQ(store_->counters().failures, 0u) << "the first request must not reach its timeout";
}

TEST_F(S3FaultsTest, ANodeWithoutAServerIsUnavailableAndNothingHappened) {
  const auto nowhere = open(1, impatient(), timers_);
  const auto put = run(nowhere->put_if_absent("a", {}));
  EXPECT_EQ(put.error().code, Errc::unavailable) << put.error().context;
  EXPECT_EQ(run(nowhere->list("")).error().code, Errc::unavailable);
}

TEST_F(S3FaultsTest, APutMayArriveAfterItWasGivenUpAndEvenRemoved) {
  script(1000, "", tests::hold());
  EXPECT_EQ(put("a", "late").error().code, Errc::unknown);
  EXPECT_TRUE(run(direct_->remove("a")));
  proxy_.release();
  EXPECT_EQ(content("a"), "late");
}

TEST_F(S3FaultsTest, ALatePutFindsWhatStandsThereAndChangesNothing) {
  script(1000, "", tests::hold());
  EXPECT_EQ(put("a", "late").error().code, Errc::unknown);
  ASSERT_TRUE(run(direct_->put_if_absent("a", {core::Bytes(std::string("seal"))})));
  proxy_.release();
  EXPECT_EQ(content("a"), "seal");
  script(0, "", tests::pass());
  EXPECT_EQ(put("a", "late").error().code, Errc::conflict);
}

TEST_F(S3FaultsTest, AClockThatIsWrongIsCorrectedByTheAnswersDate) {
  LateTimers late;
  const auto store = open(server_.port(), impatient(), late);
  EXPECT_TRUE(run(store->put_if_absent("a", {core::Bytes(std::string("x"))})));
  EXPECT_EQ(store->counters().of(s3::RequestKind::put), 2u);
  EXPECT_TRUE(run(store->head("a")));
  EXPECT_EQ(store->counters().of(s3::RequestKind::head), 1u);
}

TEST_F(S3FaultsTest, AStoreThatKnowsNoConditionsIsNamed) {
  script(1000, "PUT", tests::refuse(501, "NotImplemented"));
  const auto refused = put("a", "mine");
  EXPECT_EQ(refused.error().code, Errc::invalid);
  EXPECT_NE(refused.error().context.find("If-None-Match"), std::string::npos);
}

TEST_F(S3FaultsTest, ABucketThatIsNotThereIsNotAnAbsentObject) {
  s3::Place place = server_.make_bucket("faults");
  place.bucket = "nowhere";
  S3Store store(place, tests::S3Server::settings(), timers_, core::Random(9), impatient());
  EXPECT_EQ(run(store.get_range("a", 0, 1)).error().code, Errc::unavailable);
  EXPECT_EQ(run(store.head("a")).error().code, Errc::unavailable);
  EXPECT_EQ(run(store.list("")).error().code, Errc::unavailable);
  const auto checked = run(store.check_bucket());
  EXPECT_EQ(checked.error().code, Errc::invalid);
  EXPECT_NE(checked.error().context.find("NoSuchBucket"), std::string::npos);
}

TEST_F(S3FaultsTest, AWrongSecretIsSaidAtOnceAndNotRepeated) {
  s3::AwsSettings settings = tests::S3Server::settings();
  settings.credentials.secret_key = "wrong-and-hidden";
  S3Store store(server_.make_bucket("faults"), settings, timers_, core::Random(9), impatient());
  const auto checked = run(store.check_bucket());
  EXPECT_EQ(checked.error().code, Errc::invalid);
  EXPECT_NE(checked.error().context.find("SignatureDoesNotMatch"), std::string::npos);
  EXPECT_EQ(checked.error().context.find("hidden"), std::string::npos);
  EXPECT_EQ(store.counters().retries, 0u);
}

TEST_F(S3FaultsTest, AnObjectThatLooksLikeAnErrorIsReadLikeAnyOther) {
  const std::string looks = "<?xml version=\"1.0\"?><Error><Code>InternalError</Code></Error>";
  ASSERT_TRUE(put("a", looks));
  EXPECT_EQ(content("a"), looks);
}

TEST_F(S3FaultsTest, AListOfManyPagesIsWhole) {
  constexpr int kCount = 1203;
  std::filesystem::create_directory(server_.file_of("faults", "many"));
  for (int i = 0; i < kCount; ++i) {
    tests::write_file(server_.file_of("faults", "many/" + std::to_string(i)), "x");
  }
  const auto listed = run(store_->list("many/"));
  ASSERT_TRUE(listed) << listed.error().context;
  EXPECT_EQ(listed->size(), std::size_t{kCount});
  EXPECT_EQ(listed->back().name, "many/999");
  EXPECT_EQ(store_->counters().of(s3::RequestKind::list), 2u);
  std::vector<std::string> names;
  for (const auto& info : *listed) names.push_back(info.name);
  EXPECT_TRUE(run(store_->remove_all(std::move(names))));
  EXPECT_EQ(run(store_->list("many/"))->size(), 0u);
}

TEST_F(S3FaultsTest, DeletionsThatFailAreNamed) {
  ASSERT_TRUE(put("a", "1"));
  ASSERT_TRUE(put("b", "2"));
  script(1, "POST",
         tests::answer(200,
                       "<DeleteResult><Error><Key>b</Key><Code>AccessDenied</Code><Message>no"
                       "</Message></Error></DeleteResult>"));
  const auto removed = run(store_->remove_all({"a", "b"}));
  EXPECT_EQ(removed.error().code, Errc::unavailable);
  EXPECT_NE(removed.error().context.find("the first failure was b: AccessDenied"),
            std::string::npos)
      << removed.error().context;
  EXPECT_TRUE(run(store_->remove_all({"a", "b", "c"})));
  EXPECT_EQ(run(store_->list(""))->size(), 0u);
}

// ---- in parts ----------------------------------------------------------------------------------

class S3PartsTest : public S3FaultsTest {
 protected:
  static s3::Options in_parts() {
    s3::Options options = impatient();
    options.most_in_one = 0;
    options.part_bytes = 5 << 20;
    return options;
  }
  S3PartsTest() { store_ = open(proxy_.port(), in_parts(), timers_); }

  /// The folders that the server keeps parts in.
  std::vector<std::filesystem::path> upload_folders() {
    std::vector<std::filesystem::path> found;
    const std::filesystem::path all = server_.file_of("faults", ".sgwtmp/multipart");
    if (!std::filesystem::exists(all)) return found;
    for (const auto& key : std::filesystem::directory_iterator(all)) {
      for (const auto& upload : std::filesystem::directory_iterator(key)) found.push_back(upload);
    }
    return found;
  }
  std::size_t uploads_left() { return upload_folders().size(); }
  void age_uploads(std::chrono::hours by) {
    for (const auto& folder : upload_folders()) {
      std::filesystem::last_write_time(folder, std::filesystem::last_write_time(folder) - by);
    }
  }
};

TEST_F(S3PartsTest, ACompletionWhoseAnswerWasLostIsFoundToBeOurs) {
  script(1, "POST /faults/a?uploadId", tests::lose_answer());
  EXPECT_TRUE(put("a", "mine"));
  EXPECT_EQ(content("a"), "mine");
}

TEST_F(S3PartsTest, AnErrorInAnAnswerThatBeganWellIsNoSuccess) {
  script(1000, "POST /faults/a?uploadId",
         tests::answer(200, "<?xml version=\"1.0\"?>\n<Error><Code>InternalError</Code></Error>"));
  EXPECT_EQ(put("a", "mine").error().code, Errc::unknown);
}

TEST_F(S3PartsTest, WhatExistsIsNotReplacedByACompletion) {
  ASSERT_TRUE(run(direct_->put_if_absent("a", {core::Bytes(std::string("first"))})));
  EXPECT_EQ(put("a", "second").error().code, Errc::conflict);
  EXPECT_EQ(content("a"), "first");
  EXPECT_EQ(uploads_left(), 0u);
}

TEST_F(S3PartsTest, AnUploadThatFailsIsAborted) {
  script(1000, "PUT", tests::refuse(503, "SlowDown"));
  EXPECT_EQ(put("a", "mine").error().code, Errc::unavailable);
  EXPECT_EQ(uploads_left(), 0u);
  EXPECT_EQ(content("a"), "not_found");
}

TEST_F(S3PartsTest, OnlyAnUploadThatIsADayOldIsAbandoned) {
  proxy_.set_script([](const SeenRequest& request) {
    return request.method == "POST" ? tests::pass() : tests::lose();
  });
  EXPECT_FALSE(put("data/00000000000000010000000000000002/1/1/a", "mine"));
  EXPECT_FALSE(put("data/backup.tar", "another program's"));
  ASSERT_EQ(uploads_left(), 2u);
  EXPECT_EQ(*run(direct_->abort_abandoned()), 0u);
  age_uploads(std::chrono::hours(25));
  EXPECT_EQ(*run(direct_->abort_abandoned()), 1u);
  EXPECT_EQ(uploads_left(), 1u);
}

// ---- the probe ---------------------------------------------------------------------------------

class S3ProbeTest : public S3FaultsTest {
 protected:
  core::Result<BucketSupport> probe() {
    return run(probe_bucket(server_.make_bucket("faults", proxy_.port()),
                            tests::S3Server::settings(), timers_, core::Random(5)));
  }
};

TEST_F(S3ProbeTest, ABucketThatKeepsItsWordPassesAndIsLeftClean) {
  const auto probed = probe();
  ASSERT_TRUE(probed) << probed.error().context;
  EXPECT_EQ(probed->multipart_problem, "");
  EXPECT_EQ(run(direct_->list(""))->size(), 0u);
}

TEST_F(S3ProbeTest, AStoreThatLetsBothCreationsWinIsRefused) {
  script(1000, "PUT", tests::answer(200, ""));
  const auto probed = probe();
  EXPECT_EQ(probed.error().code, Errc::invalid);
  EXPECT_NE(probed.error().context.find("accepted two concurrent conditional writes"),
            std::string::npos);
}

TEST_F(S3ProbeTest, AStoreThatDoesSoOnlyInPartsGetsWholePuts) {
  const std::string done = "<?xml version=\"1.0\"?><CompleteMultipartUploadResult/>";
  proxy_.set_script([done](const SeenRequest& request) {
    return request.method == "POST" && request.target.find("uploadId=") != std::string::npos
               ? tests::answer(200, done)
               : tests::pass();
  });
  const auto probed = probe();
  ASSERT_TRUE(probed) << probed.error().context;
  EXPECT_EQ(probed->multipart_problem,
            "the object store accepted two concurrent conditional writes of the same object");
}

TEST_F(S3ProbeTest, AStoreThatRejectsAConditionalCompletionGetsWholePuts) {
  for (const tests::Fate& fate :
       {tests::refuse(501, "NotImplemented"), tests::refuse(400, "InvalidArgument")}) {
    proxy_.set_script([fate](const SeenRequest& request) {
      return request.method == "POST" && request.has("uploadId=") ? fate : tests::pass();
    });
    const auto probed = probe();
    ASSERT_TRUE(probed) << probed.error().context;
    EXPECT_FALSE(probed->has_multipart());
  }
}

TEST_F(S3ProbeTest, ALargeObjectIsSentWholeUntilMultipartUploadsAreProven) {
  const auto is_proven = std::make_shared<std::atomic<bool>>(false);
  s3::Options options = impatient();
  options.most_in_one = 1;
  options.max_whole_bytes = 4;
  options.is_multipart_proven = is_proven;
  store_ = open(proxy_.port(), options, timers_);
  EXPECT_TRUE(put("a", "1234"));
  EXPECT_EQ(put("a", "4321").error().code, Errc::conflict);
  EXPECT_EQ(put("b", "12345").error().code, Errc::limit);
  EXPECT_EQ(store_->counters().of(s3::RequestKind::multipart), 0u);
  *is_proven = true;
  EXPECT_TRUE(put("b", "12345"));
  EXPECT_EQ(store_->counters().of(s3::RequestKind::multipart), 3u);
}

TEST_F(S3ProbeTest, AListThatLacksWhatWasJustWrittenIsRefused) {
  script(1000, "GET /faults?encoding-type", tests::answer(200, "<ListBucketResult/>"));
  const auto probed = probe();
  EXPECT_EQ(probed.error().code, Errc::invalid);
  EXPECT_NE(probed.error().context.find("did not list"), std::string::npos);
}

TEST_F(S3ProbeTest, VersionsAndRulesThatRemoveAreNamed) {
  script(1, "GET /faults?versioning",
         tests::answer(200,
                       "<VersioningConfiguration><Status>Enabled</Status>"
                       "</VersioningConfiguration>"));
  EXPECT_EQ(run(store_->find_hazards()).size(), 1u);
  script(1, "GET /faults?lifecycle",
         tests::answer(200,
                       "<LifecycleConfiguration><Rule><Status>Enabled</Status><Expiration/>"
                       "</Rule></LifecycleConfiguration>"));
  EXPECT_NE(run(store_->find_hazards()).at(0).find("1 lifecycle rules"), std::string::npos);
}

}  // namespace
}  // namespace adapters
