#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cerrno>

#include "main/doctor/environment_file.h"
#include "main/doctor/findings.h"

namespace app::doctor {
namespace {

using testing::HasSubstr;

ports::EngineFacts docker(const char* version, bool has_systemd_cgroups = true) {
  return {.version = version, .has_systemd_cgroups = has_systemd_cgroups};
}

TEST(DoctorTest, DockerMustBeNewEnoughOnlyWhereItIsNeeded) {
  for (const char* version : {"20.10.24+dfsg1", "26.1.5", "100.0", "dev"}) {
    EXPECT_EQ(judge_docker(docker(version), true).status, Status::ok) << version;
  }
  EXPECT_EQ(judge_docker(docker("19.03.15"), true).status, Status::fail);
  EXPECT_EQ(judge_docker(docker("20.9"), true).status, Status::fail);
  const core::Result<ports::EngineFacts> absent = core::fail(core::Errc::unavailable, "refused");
  EXPECT_EQ(judge_docker(absent, true).status, Status::fail);
  EXPECT_EQ(judge_docker(absent, false).status, Status::warn);
}

TEST(DoctorTest, TwoCgroupManagersAreAWarningAndNoFreezerAFailure) {
  EXPECT_EQ(judge_cgroups(docker("26"), {true, true, true}).status, Status::ok);
  EXPECT_EQ(judge_cgroups(docker("26", false), {true, true, true}).status, Status::warn);
  EXPECT_EQ(judge_cgroups(docker("26", false), {true, true, false}).status, Status::ok);
  EXPECT_EQ(judge_cgroups(docker("26", false), {true, false, true}).status, Status::ok);
  EXPECT_EQ(judge_cgroups(docker("26"), {false, false, true}).status, Status::fail);
}

TEST(DoctorTest, APortMayBeInUseByTheNodeItself) {
  const auto status = [](const PortFacts& facts, bool is_optional = false) {
    return judge_port("port", facts, "--listen", is_optional).status;
  };
  EXPECT_EQ(status({"a:1", 0, "", 0}), Status::ok);
  EXPECT_EQ(status({"a:1", EADDRINUSE, "clouduler", 7}), Status::ok);
  EXPECT_EQ(status({"a:1", EADDRINUSE, "nginx", 7}), Status::fail);
  EXPECT_EQ(status({"a:1", EADDRINUSE, "java", 7}, true), Status::warn);
  EXPECT_EQ(status({"a:1", EADDRINUSE, "", 0}), Status::warn);
  EXPECT_EQ(status({"a:1", EADDRNOTAVAIL, "", 0}), Status::fail);
}

TEST(DoctorTest, ADirectoryMustBeWritableDurableAndHaveSpace) {
  constexpr std::uint64_t kMuch = std::uint64_t{1} << 40;
  EXPECT_EQ(judge_directory("d", {"/a", "/a", 0, false, kMuch}, "s").status, Status::ok);
  EXPECT_EQ(judge_directory("d", {"/a", "/a", 0, false, 1}, "s").status, Status::warn);
  EXPECT_EQ(judge_directory("d", {"/a", "/a", 0, true, kMuch}, "s").status, Status::warn);
  EXPECT_EQ(judge_directory("d", {"/a", "/", EROFS, false, kMuch}, "s").status, Status::fail);
}

TEST(DoctorTest, EveryProblemIsPrintedWithARemedy) {
  const Findings findings{judge_clock(true), judge_clock(false), judge_clock(std::nullopt),
                          judge_file_limit(1024, 900), judge_replication("db", 2)};
  for (const Finding& one : findings) EXPECT_EQ(one.remedy.empty(), one.status == Status::ok);
  EXPECT_FALSE(has_failure(findings));
  EXPECT_THAT(as_text(findings), HasSubstr("ok    clock: synchronized\nwarn  clock: not sync"));
  EXPECT_THAT(as_text(findings), HasSubstr("\n      remedy: set synchronous_standby_names"));
}

TEST(DoctorTest, MissingNetworkSupportIsAWarningWithARemedy) {
  EXPECT_EQ(judge_cluster_network("").status, Status::ok);
  EXPECT_EQ(as_text({judge_cluster_network("wg is missing; install wireguard-tools")}),
            "warn  cluster network: unavailable on this host: wg is missing\n"
            "      remedy: install wireguard-tools\n");
  const Finding old = judge_cluster_network("nft lacks a feature (unexpected '; ')");
  EXPECT_THAT(old.text, HasSubstr("(unexpected '; ')"));
  EXPECT_THAT(old.remedy, HasSubstr("upgrade"));
}

TEST(DoctorTest, AnEnvironmentFileIsReadAsSystemdDoes) {
  const std::map<std::string, std::string> expected{
      {"A", "plain # text"}, {"B", " it's \"x\"\\n"}, {"C", "a\\b"}, {"D", "onetwo"}, {"E", ""},
      {"F", "a='b'"}};
  EXPECT_EQ(parse_environment_file("# X=1\r\n; Y=2\n\nnonsense\n A = plain # text \r\n"
                                   "B=\" it's \\\"x\\\"\\n\"\nC='a\\b'\nD=one\\\ntwo\nE=\nF=a='b'"),
            expected);
}

}  // namespace
}  // namespace app::doctor
