#include "streams/adapters/rados/rados_store.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <signal.h>

#include <string>

#include "streams/ports/access_refusal.h"
#include "tests/streams/adapters/wal_twins.h"

namespace adapters {
namespace {
namespace rados_store_test {

using core::Errc;
using testing::HasSubstr;
using namespace std::chrono_literals;

constexpr core::Life kLife{core::NodeId{1}, core::Epoch{7}};

class RadosStoreTest : public testing::Test {
 protected:
  core::Error error_of_put(const RadosUrl& url) {
    RadosStore store(url, 5s);
    const auto put = here_.run(store.put_if_absent("a", {}));
    return put ? core::Error(Errc::limit, "the write succeeded") : put.error();
  }

  tests::CephServer& ceph_ = tests::CephServer::shared();
  RadosUrl url_ = ceph_.empty_pool();
  tests::RealPlace here_;
};

TEST_F(RadosStoreTest, EachWrongSettingIsNamedWithItsRemedy) {
  EXPECT_THAT(error_of_put({"wal", "none", url_.config}).context, HasSubstr("has no pool none"));
  const core::Error other_pool = error_of_put({"wal", "other", url_.config});
  EXPECT_THAT(other_pool.context, HasSubstr("allow rw pool=other"));
  const core::Error other_user = error_of_put({"admin", "wal", url_.config});
  EXPECT_THAT(other_user.context, HasSubstr("`key` or `keyring` in " + url_.config));
  const core::Error no_file = error_of_put({"wal", "wal", url_.config + ".missing"});
  EXPECT_THAT(no_file.context, HasSubstr("wal.conf.missing: No such file"));
  for (const core::Error& error : {other_pool, other_user, no_file}) {
    EXPECT_TRUE(ports::is_access_refusal(error)) << error.context;
  }
}

TEST_F(RadosStoreTest, AWriteThatTimesOutIsUnknownAndCanBeRepeated) {
  RadosStore store(url_, 2s);
  ASSERT_TRUE(here_.run(store.write({"a", 1, 0, {core::Bytes("one")}})));
  const ports::SegmentWrite second{"a", 2, 3, {core::Bytes("two")}};
  ceph_.signal_osd(SIGSTOP);
  const auto written = here_.run(store.write(second));
  ceph_.signal_osd(SIGCONT);
  ASSERT_FALSE(written);
  EXPECT_EQ(written.error().code, Errc::unknown);
  RadosStore patient(url_);
  ASSERT_TRUE(here_.run(patient.write(second)));
  EXPECT_EQ(here_.run(patient.get_range("a", 0, 100))->view(), "onetwo");
}

TEST_F(RadosStoreTest, ARecordAboveCephsLimitForAWriteComesBack) {
  tests::RadosWalTwin twin{SegmentWalOptions()};
  tests::WalUser user(twin);
  std::string payload(100U << 20, 'x');
  for (std::size_t i = 0; i < payload.size(); i += 4093) payload[i] = static_cast<char>(i);
  const auto record = user.append(*user.create(kLife), payload);
  ASSERT_TRUE(record) << record.error().context;
  EXPECT_TRUE(user.read(kLife, {record->location}) == payload);
  EXPECT_TRUE(user.content(kLife) == "0:" + payload);
}

TEST(PoolUrlTest, OrdinaryFormsAreAccepted) {
  EXPECT_EQ(*parse_rados_url("rados://app@wal"), (RadosUrl{"app", "wal", "/etc/ceph/ceph.conf"}));
  EXPECT_EQ(*parse_rados_url("rados://client.app@wal.1/?conf=/run/a@b.conf"),
            (RadosUrl{"app", "wal.1", "/run/a@b.conf"}));
}

TEST(PoolUrlTest, AnErrorStatesTheRuleAndRepeatsNoKey) {
  for (const auto& [url, rule] :
       std::map<std::string, std::string>{{"rados://wal", "USER@POOL"},
                                          {"rados://wal?conf=/a@b", "USER@POOL"},
                                          {"rados://app:SECRET@wal", "must not contain a key"},
                                          {"rados://app@wal?key=SECRET", "the only option"},
                                          {"rados://app@wal?conf=/a&key=SECRET", "absolute path"},
                                          {"rados://app@wal?conf=ceph.conf", "absolute path"},
                                          {"rados://@wal", "1 to 128"},
                                          {"rados://app@wal/prefix", "1 to 128"}}) {
    const auto parsed = parse_rados_url(url);
    ASSERT_FALSE(parsed) << url;
    EXPECT_THAT(parsed.error().context, testing::AllOf(HasSubstr(rule), Not(HasSubstr("SECRET"))));
  }
}

}  // namespace rados_store_test
}  // namespace
}  // namespace adapters
