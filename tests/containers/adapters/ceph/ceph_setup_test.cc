#include <fcntl.h>
#include <gmock/gmock.h>

#include <filesystem>
#include <nlohmann/json.hpp>
#include <sstream>

#include "base/adapters/process/process.h"
#include "containers/adapters/ceph/ceph_client.h"
#include "containers/adapters/ceph/kernel_client.h"
#include "containers/adapters/ceph/setup/ceph_files.h"
#include "containers/adapters/ceph/setup/ceph_report.h"
#include "containers/adapters/ceph/setup/device_facts.h"
#include "containers/adapters/ceph/setup/labelled_disks.h"
#include "containers/adapters/ceph/setup/osd_label.h"
#include "containers/model/storage/ceph_health.h"
#include "tests/base/support/scratch.h"
#include "tests/base/support/source_dir.h"

namespace adapters::ceph_setup_test {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

/// Parts of the output of `ceph report` and `ceph pg dump` while host c was off, one on each line.
struct Sample {
  explicit Sample(const std::string& version) {
    std::istringstream lines(tests::read_file(tests::source_dir() +
                                              "/tests/containers/adapters/ceph/ceph_" + version +
                                              "_host_down.jsonl"));
    std::getline(lines, maps);
    std::getline(lines, statistics);
  }
  std::string maps;
  std::string statistics;
};

std::string replaced(std::string text, const std::string& from, const std::string& to) {
  return text.replace(text.find(from), from.size(), to);
}

TEST(CephReportTest, AHostThatIsDownLeavesTwoCopiesInEachVersionOfCeph) {
  for (const char* version : {"16", "18"}) {
    const Sample sample(version);
    const container::CephReport report = parse_ceph_report(sample.maps, sample.statistics).value();
    EXPECT_THAT(report.quorum, testing::UnorderedElementsAre("a", "b"));
    EXPECT_EQ(report.monitors.size(), 3U);
    EXPECT_EQ(report.standby_metadata_servers.size(), 1U);
    EXPECT_THAT(report.health, testing::Contains("1 osds down"));
    EXPECT_THAT(report.unsafe_pools, IsEmpty());
    EXPECT_EQ(current_copies(report), 2U);
    EXPECT_EQ(why_host_is_needed(report, "c"), "");
    EXPECT_NE(why_host_is_needed(report, "a"), "");
    EXPECT_GT(assess({}, &report).capacity_bytes, std::uint64_t{5} << 30);
  }
}

TEST(CephReportTest, ADegradedGroupCountsOnlyTheOsdsThatLackNothing) {
  const Sample sample("16");
  const std::string statistics =
      replaced(sample.statistics, R"("pg_stats": [)",
               R"("pg_stats": [{"state": "active+recovering+degraded", "reported_epoch": "99",
                       "acting": [0, 1], "avail_no_missing": ["1"]},)");
  const container::CephReport report = parse_ceph_report(sample.maps, statistics).value();
  EXPECT_EQ(current_copies(report), 1U);
  EXPECT_TRUE(report.is_rebuilding);
}

TEST(CephReportTest, SettingsThatPreventAFailoverAreRead) {
  const Sample sample("16");
  const auto changed = [&sample](const char* pointer, const nlohmann::json& value) {
    auto maps = nlohmann::json::parse(sample.maps);
    maps[nlohmann::json::json_pointer(pointer)] = value;
    return parse_ceph_report(maps.dump(), "").value();
  };
  const auto usual = changed("/osdmap/flags", "noout,sortbitwise");
  EXPECT_FALSE(usual.is_paused || usual.keeps_osds_up || !usual.strict_pools.empty());
  EXPECT_TRUE(changed("/osdmap/flags", "pauserd,pausewr").is_paused);
  EXPECT_TRUE(changed("/osdmap/flags", "nodown,sortbitwise").keeps_osds_up);
  const auto one_host = nlohmann::json::parse(R"({"severity": "HEALTH_WARN",
      "summary": {"message": "flags are set"}, "detail": [{"message": "host b has flags nodown"}]})");
  EXPECT_TRUE(changed("/health/checks/OSD_FLAGS", one_host).keeps_osds_up);
  EXPECT_EQ(changed("/osdmap/pools/0/min_size", 3).strict_pools.size(), 1U);
  EXPECT_THAT(changed("/fsmap/filesystems/0/mdsmap/flags", 19).standby_metadata_servers, IsEmpty());
}

TEST(CephReportTest, APoolThatAcceptsWritesWithOneCopyIsReported) {
  const Sample sample("16");
  const std::string maps = replaced(sample.maps, R"("min_size": 2)", R"("min_size": 1)");
  EXPECT_THAT(parse_ceph_report(maps, "").value().unsafe_pools, ElementsAre("cephfs_metadata"));
}

TEST(CephReportTest, AFullDiskMakesTheStorageUnavailable) {
  const Sample sample("16");
  const std::string maps = replaced(sample.maps, "OSD_HOST_DOWN", "OSD_FULL");
  const container::CephReport report = parse_ceph_report(maps, sample.statistics).value();
  EXPECT_EQ(assess({}, &report).condition, container::CephCondition::unavailable);
  EXPECT_THAT(assess({}, &report).summary, HasSubstr("a disk is full"));
}

TEST(CephReportTest, AMissingFieldIsAnErrorAndMissingStatisticsAreNot) {
  const Sample sample("16");
  EXPECT_FALSE(parse_ceph_report(sample.maps, "").value().has_statistics);
  const auto renamed = parse_ceph_report(sample.maps, replaced(sample.statistics, "acting", "act"));
  EXPECT_EQ(renamed.error().code, core::Errc::corrupt);
}

TEST(CephConfigTest, ChangingTheMonitorsKeepsTheOperatorsLines) {
  const container::CephStep step{.name = "a", .fsid = "id", .monitors = {"10.0.0.1"}};
  const std::string edited = "# Ours\n" + ceph_config_text(step, "10.0.0.1") + "debug_osd = 5\n";
  const std::string changed = with_monitors(edited, {"10.0.0.1", "10.0.0.2"});
  EXPECT_EQ(with_monitors(changed, step.monitors), edited);
  container::CephSetup setup;
  read_ceph_config(changed, setup);
  EXPECT_EQ(setup.fsid, "id");
  EXPECT_THAT(setup.monitors, ElementsAre("10.0.0.1", "10.0.0.2"));
  EXPECT_EQ(setup.obstacle, "");
}

TEST(CephConfigTest, AConfigurationThatOthersWroteIsAnotherCeph) {
  container::CephSetup setup;
  read_ceph_config("[global]\nfsid = theirs\nmon_host = 10.0.0.9\n", setup);
  EXPECT_THAT(setup.obstacle, HasSubstr("another Ceph"));
  EXPECT_EQ(setup.fsid, "");
}

TEST(DeviceFactsTest, AnyDataInAFileIsASignature) {
  const tests::Scratch scratch;
  const std::string path = scratch.path("disk");
  const std::string zeros(std::size_t{1} << 20, '\0');
  const auto facts_of = [&](const std::string& content) {
    tests::write_file(path, content);
    return inspect_device(path);
  };
  EXPECT_THAT(facts_of(zeros).signatures, IsEmpty());
  ASSERT_TRUE(
      program_output({find_ceph_program("mkswap"), path}, tool_options(std::chrono::seconds(30))));
  EXPECT_THAT(inspect_device(path).signatures, ElementsAre("swap"));
  EXPECT_THAT(facts_of(zeros + zeros + "notes").signatures, ElementsAre("of an unknown format"));
  const std::string uuid(36, 'f');
  EXPECT_EQ(facts_of("bluestore block device\n" + uuid + zeros).osd_uuid, uuid);
  EXPECT_FALSE(inspect_device(path).is_sparse);
  std::filesystem::resize_file(path, std::uint64_t{1} << 30);
  EXPECT_TRUE(inspect_device(path).is_sparse);
}

TEST(DeviceFactsTest, PathsThatCannotHoldAnOsdAreNamed) {
  const tests::Scratch scratch;
  EXPECT_THAT(inspect_device(scratch.path("missing")).problem, HasSubstr("does not exist"));
  EXPECT_THAT(inspect_device(scratch.path()).problem, HasSubstr("neither a block device"));
  EXPECT_THAT(why_osd_cannot_open("/home/me/disk"), HasSubstr("is in /home"));
  EXPECT_EQ(why_osd_cannot_open("/var/disk"), "");
}

TEST(CephReportTest, AnInconsistentGroupIsRepairedOnlyIfChecksumsIdentifyTheBadCopies) {
  using Need = container::InconsistentGroup::Need;
  using Verdict = std::pair<Need, std::size_t>;
  const Sample sample("18");
  const auto verdict = [&](const std::string& shards, const std::string& state = "") {
    const std::string statistics =
        replaced(sample.statistics, R"("pg_stats": [)",
                 R"("pg_stats": [{"pgid": "2.1", "reported_epoch": 99, "acting": [0, 1, 2],
           "state": "active+clean+inconsistent)" +
                     state + "\"},");
    const auto details = [&](const std::string&) {
      return shards.empty() ? "" : R"({"inconsistents": [{"shards": [)" + shards + "]}]}";
    };
    const auto report = parse_ceph_report(sample.maps, statistics, details).value();
    return Verdict(report.inconsistent.at(0).need, report.groups.at(0).complete.size());
  };
  const std::string bad = R"({"osd": 0, "errors": ["read_error"]})";
  const std::string good = R"({"osd": 1, "errors": [], "data_digest": "0x1"},
                              {"osd": 2, "errors": [], "data_digest": "0x1"})";
  EXPECT_EQ(verdict(bad + "," + good), Verdict(Need::repair, 2));
  EXPECT_EQ(verdict(bad + "," + good, "+failed_repair"), Verdict(Need::review, 2));
  EXPECT_EQ(verdict(bad + "," + replaced(good, "0x1", "0x2")), Verdict(Need::review, 0));
  EXPECT_EQ(verdict(bad), Verdict(Need::review, 0));
  EXPECT_EQ(verdict(good), Verdict(Need::review, 0));
  EXPECT_EQ(verdict(""), Verdict(Need::scrub, 0));
}

TEST(CephConfigTest, ANewAddressReplacesOnlyThatOfTheOwnDaemons) {
  const container::CephStep step{.name = "a", .fsid = "id", .monitors = {"10.0.0.1"}};
  EXPECT_EQ(with_own_address(ceph_config_text(step, "10.0.0.1"), "10.0.0.12"),
            ceph_config_text(step, "10.0.0.12"));
}

TEST(CephConfigTest, TheDropInOfAnEarlierReleaseKeepsTheOperatorsLines) {
  EXPECT_EQ(ceph_unit_override("mon", "Before=clouduler-daemon.service docker.service\nNice=1\n"),
            "Before=stop-clouduler.service docker.service\nNice=1\n");
  const std::string current = ceph_unit_override("osd", std::nullopt);
  EXPECT_EQ(ceph_unit_override("osd", current), current);
}

TEST(KernelClientTest, TheMonitorsAreReadFromDebugfs) {
  EXPECT_THAT(
      parse_kernel_monitors("epoch 3\n\tmon0\t(2)10.0.0.1:3300\n\tmon1\t(2)10.0.0.2:3300\n"),
      ElementsAre("10.0.0.1:3300", "10.0.0.2:3300"));
}

TEST(DeviceFactsTest, ACopyOfALabelIsDataButIdentifiesNoWorkingOsd) {
  const tests::Scratch scratch;
  const std::string path = scratch.path("disk");
  const std::string uuid(36, 'f');
  ASSERT_EQ(write_all_at(File::open(path, O_WRONLY | O_CREAT).fd(),
                         "bluestore block device\n" + uuid, kOsdLabelOffsets[1]),
            0);
  EXPECT_THAT(inspect_device(path).signatures, ElementsAre("ceph_bluestore"));
  EXPECT_EQ(inspect_device(path).osd_uuid, "");
  EXPECT_THAT(wipe_labelled_disk(path, std::string(36, 'e')).error().context,
              HasSubstr("label has changed"));
  EXPECT_EQ(find_labelled_disk(path).uuid, uuid);
}

}  // namespace
}  // namespace adapters::ceph_setup_test
