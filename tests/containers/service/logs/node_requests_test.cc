#include <gtest/gtest.h>

#include <sstream>

#include "containers/model/storage/ceph_changes.h"
#include "containers/service/modules/exec/exec_messages.h"
#include "containers/service/modules/images/image_exchange.h"
#include "containers/service/modules/network/network_module.h"
#include "containers/service/modules/storage/storage_messages.h"
#include "containers/service/modules/volume_backups/backup_context.h"
#include "containers/service/modules/volumes/volumes_module.h"
#include "containers/service/node.h"
#include "tests/base/support/golden.h"
#include "tests/containers/service/logs/observed_cluster.h"

namespace drivers::node_requests_test {
namespace {

using namespace std::literals;
using core::Errc;
using core::Index;

const container::Run kSampleRun{{"s", "w", 1}, 3};
const container::ExecOptions kSampleOptions{{"sh"}, {"A=1"}, "u", "/w", true, false, {24, 80}};
const TransferId kSampleTransfer{Index{5}, 2, 1};
const container::Storage kSampleStorage{"d", "p"};
const container::UploadRef kSampleUpload{"digest", 6};

std::string bytes_of_hex(const std::string& hex) {
  std::string bytes;
  for (std::size_t i = 0; i + 1 < hex.size(); i += 2) {
    bytes += static_cast<char>(std::stoi(hex.substr(i, 2), nullptr, 16));
  }
  return bytes;
}

/// Each line of the file has a name, a request and its reply, as the releases encode them.
std::pair<std::string, std::string> released_bytes(const std::string& wanted) {
  std::istringstream lines(tests::kept_golden("containers/node_requests.txt"));
  for (std::string name, request, reply; lines >> name >> request >> reply;) {
    if (name == wanted) return {bytes_of_hex(request), bytes_of_hex(reply)};
  }
  ADD_FAILURE() << "the golden file has no line " << wanted;
  return {};
}

ports::Task<core::Result<std::string>> respond_with(std::string bytes) {
  co_return bytes;
}

class NodeRequestsTest : public tests::ObservedClusterTest {
 protected:
  /// Node b receives the bytes.
  core::Result<std::string> ask(const std::string& bytes) {
    return world.run(kA, a.peers.ask(kB, ports::PeerTopic::node, bytes, 1s));
  }

  /// The bytes that node b sends for the message.
  std::string sent_bytes(const NodeMessage& message) {
    a.peers.on_ask(ports::PeerTopic::node,
                   [](core::NodeId, std::string bytes) { return respond_with(std::move(bytes)); });
    return world.run(kB, b.requests.send(kA, message, 1s)).value();
  }

  /// Checks that a sender and a handler both use the released bytes.
  template <class Request, class Reply = typename Request::Reply>
  void expect_bytes(
      const std::string& name, const Request& request,
      const std::conditional_t<std::is_void_v<Reply>, core::Result<void>, Reply>& reply = {}) {
    SCOPED_TRACE(name);
    const auto [request_bytes, reply_bytes] = released_bytes(name);
    const NodeMessage message = encode_request(request);
    EXPECT_EQ(sent_bytes(message), request_bytes);
    std::optional<std::string> received;
    b.requests.handle<Request>([&](core::NodeId, const Request& decoded) {
      received = encode_request(decoded).body;
      if constexpr (requires { Request::kHasRawReply; }) {
        return respond_with(reply);
      } else {
        return reply;
      }
    });
    EXPECT_EQ(ask(request_bytes), reply_bytes);
    EXPECT_EQ(received, message.body);
    if constexpr (!requires { Request::kHasRawReply; }) {
      EXPECT_EQ(ports::encode_reply(ports::decode_reply<Reply>(reply_bytes)), reply_bytes);
    }
  }

  /// The result of a call to which node b responds with these bytes.
  template <class Request>
  core::Result<typename Request::Reply> result_for(const Request& request,
                                                   const std::string& bytes) {
    b.peers.on_ask(ports::PeerTopic::node,
                   [bytes](core::NodeId, const std::string&) { return respond_with(bytes); });
    return world.run(kA, a.requests.call(kB, request, 1s));
  }
};

TEST_F(NodeRequestsTest, ExecRequestsKeepTheirBytes) {
  expect_bytes("exec_open", ExecOpen{kSampleRun, kSampleOptions}, std::uint64_t{300});
  expect_bytes("exec_read", ExecRead{300}, ExecFrames{"out", true});
  expect_bytes("exec_send", ExecSend{300, {.payload = "in"}}, true);
  expect_bytes("exec_close", ExecClose{300});
  expect_bytes("exec_attach", ExecAttach{kSampleRun, kSampleOptions}, std::uint64_t{301});
}

TEST_F(NodeRequestsTest, LogsAndStatsRequestsKeepTheirBytes) {
  expect_bytes("logs_pull",
               PullLogs{9, {{"s", "w", 1}, 10, 11, true}, {{"c", {.last_ns = 12}}}, true},
               LogBatch{{{.time_ns = 13, .text = "line"}}, {{"c", {.last_ns = 13}}}, true, false});
  expect_bytes("logs_close", CloseLogs{9});
  expect_bytes("logs_previous", PreviousLogRequest{{"s", "w", 1}, 5}, PreviousLog{3, "text"});
  expect_bytes("stats_usage", UsageRequest{"s"},
               NodeUsage{{{kSampleRun, true, 1, 2, 3, 4, 5}}, "why"});
  expect_bytes("stats_health", HealthRequest{kSampleRun},
               ports::HealthReport{"healthy", 1, {{2, 3, "ok"}}});
  expect_bytes("log_text", LogTextRequest{{"s", "w", 1}, 5}, "text");
  expect_bytes("log_text_exited", LogTextRequest{{"s", "w", 1}, 5, true}, "text");
}

TEST_F(NodeRequestsTest, ImagesRequestsKeepTheirBytes) {
  expect_bytes("images", ImageExchange::Request{"id", true, 4},
               ImageExchange::Response{true, 9, "chunk"});
  expect_bytes("pull", PullRequest{{"x"}}, PullStatus{PullStatus::State::failed, "why"});
  expect_bytes("retagged_images", RetaggedImagesRequest{"shop"}, container::Words{"web"});
}

TEST_F(NodeRequestsTest, VolumesRequestsKeepTheirBytes) {
  expect_bytes("volumes", VolumesRequest{Index{7}, "v", true},
               std::vector<container::VolumeEntry>{{"v", "s"}});
  expect_bytes("volumes_row", VolumesRequest{Index{7}, "", false, {"v", "n"}},
               std::vector<container::VolumeEntry>());
  expect_bytes("volume_survey", VolumeSurveyRequest{{kSampleStorage}},
               StorageStates{{kSampleStorage, {.exists = true}}});
  expect_bytes("upload_read", ReadUploadChunk{kSampleUpload, 4}, "text");
  expect_bytes("upload_keep", KeepUpload{kSampleUpload});
  expect_bytes("project_survey", ProjectSurveyRequest{"shop"},
               container::ProjectContainers{{"c", "w", true, {{"/t", "v"}}}});
}

TEST_F(NodeRequestsTest, VolumeJobsRequestsKeepTheirBytes) {
  expect_bytes("job_inspect", InspectJobStorage{kSampleStorage},
               JobReply{.state = {.exists = true}});
  expect_bytes("job_progress", ReadJobProgress{{.job = Index{5}}},
               JobReply{.progress = {JobProgress::Step::copying, 4, "why"}});
  expect_bytes("job_write", WriteImportChunk{kSampleTransfer, 4, "chunk"},
               JobReply{.is_ready = false});
  expect_bytes("archive_open", OpenArchive{kSampleTransfer}, JobReply());
  expect_bytes("archive_read", ReadArchiveChunk{kSampleTransfer, 4}, JobReply{.bytes = "chunk"});
  expect_bytes("archive_digest", DigestArchive{kSampleTransfer, 4}, JobReply{.digest = {1, 2, 3}});
}

TEST_F(NodeRequestsTest, VolumeBackupsRequestsKeepTheirBytes) {
  expect_bytes("backup_check", CheckRepository{Index{7}}, std::uint64_t{0});
  expect_bytes("backup_flush", FlushWriters{Index{7}, Index{5}, 2, {kSampleRun}}, std::uint64_t{0});
  expect_bytes("backup_freeze", FreezeWriters{Index{7}, Index{5}, 2, {kSampleRun}},
               std::uint64_t{0});
  expect_bytes("backup_thaw",
               ThawWriters{Index{7}, Index{5}, 2, {kSampleRun}, {"d", "dir", "snap"}},
               std::uint64_t{0});
  expect_bytes("backup_quota", ApplyQuota{Index{7}, kSampleStorage, 9}, std::uint64_t{8});
}

TEST_F(NodeRequestsTest, StorageRequestsKeepTheirBytes) {
  expect_bytes("storage_progress", StorageProgressRequest(), StorageProgress{{}, "why"});
  expect_bytes("storage_clock", StorageClockRequest(), core::WallMs{1000});
  expect_bytes("storage_survey", HostSurveyRequest{{{"/dev/a"}, {"peer"}}},
               container::HostSurvey());
  expect_bytes("storage_report", ShortCephReportRequest(), container::CephReport());
  expect_bytes("storage_keyring", KeyringRequest(), std::string("key"));
  expect_bytes("storage_bucket", BucketRequest{"b"}, container::BucketKeys{"access", "secret"});
  expect_bytes("storage_full_report", CephReportRequest(), container::CephReport());
  expect_bytes("storage_inventory", HostInventoryRequest{{"/dev/a", true}},
               container::HostInventory{.kernel_major = 6});
  expect_bytes("storage_wipe", DiskWipeRequest{{"/dev/a", "fsid"}, {"step"}},
               container::CephChange{{}, {"step"}});
  expect_bytes("storage_pool", PoolRequest{"p"}, std::string("key"));
  expect_bytes("storage_protect", ProtectDriveRequest(), true);
}

TEST_F(NodeRequestsTest, DrivesNetworkAndClockRequestsKeepTheirBytes) {
  expect_bytes("balancing", BalancingRequest{Index{7}});
  expect_bytes("drives", DrivesRequest(),
               container::DriveStatuses{{"d", {.client = "c", .silent_ms = 1, .free_bytes = 2}}});
  expect_bytes("fence", FenceRequest{{core::NodeId{2}, "d", Index{7}}});
  expect_bytes("network_probe", NetworkProbeRequest(),
               std::vector<container::ProbeResult>{{"step", {}, "text", "remedy"}});
  expect_bytes("ports", PortsRequest{Index{7}, "s", {"80/tcp"}},
               PortsReport{{"80/tcp"}, {{"81/tcp", "nginx"}}, {{{"s", "w", 1}, "82/tcp", 83}}});
  expect_bytes("clock", ClockRequest(), core::WallMs{1000});
}

TEST_F(NodeRequestsTest, AMalformedRequestIsCorrupt) {
  // The last two are a request for log text and a CloseLogs, each with a field of the wrong type.
  for (const char* bytes :
       {"", "\x82", "\x82\x83", "\x82\x07\x07", "\x82\x80\xf5", "\x82\x03\x44\x82\x01\x81\xf5"}) {
    EXPECT_EQ(ask(bytes).error().code, Errc::corrupt);
  }
}

TEST_F(NodeRequestsTest, ARequestWithoutAHandlerFails) {
  EXPECT_EQ(ask(released_bytes("clock").first).error().code, Errc::unavailable);
  EXPECT_EQ(ask("\x82\x03\x43\x82\x17\x80").error().code, Errc::conflict);  // Logs, number 23.
}

TEST_F(NodeRequestsTest, AMalformedOrMissingReplyIsAnError) {
  EXPECT_TRUE(result_for(OpenArchive(), released_bytes("archive_open").second));
  // A JobReply with default fields would mean that the archive has ended.
  for (const char* bytes : {"", "\x80", "\x81\xf5", "\xf5"}) {
    EXPECT_EQ(result_for(ReadArchiveChunk(), bytes).error().code, Errc::corrupt);
  }
  EXPECT_TRUE(result_for(KeepUpload(), ""));
  EXPECT_EQ(result_for(KeepUpload(), "\xf4").error().code, Errc::corrupt);
}

}  // namespace
}  // namespace drivers::node_requests_test
