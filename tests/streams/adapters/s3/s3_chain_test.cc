#include <gtest/gtest.h>

#include <memory>
#include <string>

#include "base/adapters/clock/asio_timers.h"
#include "streams/adapters/chain/chain_store.h"
#include "streams/adapters/s3/s3_store.h"
#include "tests/streams/adapters/wal_twins.h"
#include "tests/streams/support/fault_proxy.h"
#include "tests/streams/support/s3_server.h"

namespace adapters {
namespace {

using core::Errc;
using tests::SeenRequest;

constexpr core::Life kS3Life{core::NodeId{1}, core::Epoch{1}};

/// A writer behind a proxy that is cut off now and then, and another node that is not.
class S3ChainTest : public testing::Test {
 protected:
  S3ChainTest() {
    for (ChainStore* logs : {&cut_off_, &other_}) {
      CHECK(run(logs->claim(tests::kCluster, core::StoreId{1, 2}, true)));
    }
    wal_ = std::move(*run(cut_off_.create(ports::WalOrigin{tests::kCluster, kS3Life, {}, 0})));
  }
  template <class T>
  T run(ports::Task<T> task) {
    return place_.run(std::move(task));
  }
  static s3::Options impatient() {
    s3::Options options;
    options.backoff.first = std::chrono::milliseconds(1);
    options.backoff.longest = std::chrono::milliseconds(4);
    options.most_tries = 2;
    return options;
  }
  std::unique_ptr<S3Store> open(std::uint16_t port, std::uint64_t seed) {
    return std::make_unique<S3Store>(server_.make_bucket("chain", port),
                                     tests::S3Server::settings(), timers_, core::Random(seed),
                                     impatient());
  }
  /// Begins an append; its outcome arrives in the result.
  std::shared_ptr<std::optional<core::Result<ports::WalRecord>>> append(
      const std::string& payload) {
    auto answer = std::make_shared<std::optional<core::Result<ports::WalRecord>>>();
    place_.start(wal_->append({core::Bytes(payload)}),
                 [answer](core::Result<ports::WalRecord> result) { *answer = std::move(result); });
    return answer;
  }
  std::string content() {
    std::string text;
    const auto records = run(other_.replay(kS3Life, 0, 1 << 20));
    for (const ports::WalRecord& record : *records)
      text += std::string(record.payload.view()) + " ";
    return text;
  }
  void cut_off() {
    proxy_.set_script([](const SeenRequest&) { return tests::hold(); });
  }
  bool wait_for_requests(int more) {
    const int wanted = proxy_.seen() + more;
    return place_.run_until([&] { return proxy_.seen() >= wanted; });
  }

  tests::S3Server server_;
  tests::FaultProxy proxy_{server_.port()};
  tests::RealPlace place_;
  AsioTimers timers_;
  std::unique_ptr<S3Store> behind_ = open(proxy_.port(), 1);
  std::unique_ptr<S3Store> direct_ = open(server_.port(), 2);
  ChainStore cut_off_{*behind_, timers_, core::Random(1)};
  ChainStore other_{*direct_, timers_, core::Random(2)};
  std::unique_ptr<ports::Wal> wal_;
};

TEST_F(S3ChainTest, AnAppendWhoseAnswerWasLostIsThereOnce) {
  int left = 3;
  proxy_.set_script([left](const SeenRequest& request) mutable {
    return request.method == "PUT" && left-- > 0 ? tests::lose_answer() : tests::pass();
  });
  const auto answer = append("one");
  ASSERT_TRUE(place_.run_until([&] { return answer->has_value(); }));
  EXPECT_TRUE(**answer);
  ASSERT_TRUE(run(other_.take_over(kS3Life)));
  EXPECT_EQ(content(), "one ");
}

TEST_F(S3ChainTest, AWriterThatWasCutOffIsFencedThoughItsPutArrivesLate) {
  ASSERT_TRUE(run(wal_->append({core::Bytes(std::string("one"))})));
  cut_off();
  const auto answer = append("late");
  ASSERT_TRUE(wait_for_requests(1));
  ASSERT_TRUE(run(other_.take_over(kS3Life)));
  EXPECT_EQ(content(), "one ");
  proxy_.release();
  EXPECT_FALSE(answer->has_value());  // As long as nobody tells it, it acknowledges nothing.
  proxy_.set_script(nullptr);
  ASSERT_TRUE(place_.run_until([&] { return answer->has_value(); }));
  EXPECT_EQ((*answer)->error().code, Errc::fenced);
  EXPECT_EQ(content(), "one ");
}

TEST_F(S3ChainTest, APutThatArrivesBeforeTheTakeoverIsPartOfTheLogAndMayBeAcknowledged) {
  cut_off();
  const auto answer = append("in time");
  ASSERT_TRUE(wait_for_requests(1));
  proxy_.release();
  ASSERT_TRUE(run(other_.take_over(kS3Life)));
  EXPECT_EQ(content(), "in time ");
  proxy_.set_script(nullptr);
  ASSERT_TRUE(place_.run_until([&] { return answer->has_value(); }));
  EXPECT_TRUE(**answer);
}

}  // namespace
}  // namespace adapters
