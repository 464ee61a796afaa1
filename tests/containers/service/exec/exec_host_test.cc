#include "containers/service/modules/exec/exec_host.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "sim/base/timers.h"
#include "sim/containers/modules/exec_runner.h"
#include "sim/containers/peers.h"
#include "tests/containers/support/fake_container_service.h"

namespace drivers::exec_host_test {

using Kind = container::ExecFrame::Kind;
using std::chrono::seconds;
using testing::HasSubstr;

constexpr core::NodeId kHost{1};
constexpr core::NodeId kRelay{2};

class ExecHostTest : public testing::Test {
 protected:
  ExecHostTest() {
    service.now.self = kHost;
    service.world = tests::ContainerWorld(2);
    service.world.upgrade();
    service.now.is_fenced = false;
    containers.resize(1);
    containers[0].id = "current";
    containers[0].run = run;
    for (auto* peers : {&host_peers, &relay_peers}) peers->set_members({{kHost, ""}, {kRelay, ""}});
    host.serve(requests);
    world.spawn(kHost, host.run());
  }
  ~ExecHostTest() override { world.kill(kHost); }

  template <class Request>
  core::Result<typename Request::Reply> request(Request message, core::NodeId from = kRelay) {
    NodeRequests& sender = from == kRelay ? relay : requests;
    return world.run(from, sender.call(kHost, std::move(message), seconds(20)));
  }
  core::Result<std::uint64_t> try_open() {
    return request(ExecOpen{run, {.command = {"sh"}, .has_stdin = true, .has_terminal = true}});
  }
  std::uint64_t open() { return try_open().value(); }
  ExecFrames read(std::uint64_t session) { return request(ExecRead{session}).value(); }
  bool send(std::uint64_t session, Kind kind, const std::string& payload) {
    return request(ExecSend{session, {kind, payload}}).value();
  }
  sim::FakeCommand& command() { return *runner.commands.back(); }
  void settle() {
    command().changed.notify_all();
    world.run_for(seconds(1));
  }

  const container::Run run{.instance = {"shop", "web", 1}, .epoch = 7};
  sim::SimWorld world{1};
  sim::SimTimers timers{world};
  tests::FakeContainerService service{world.executor(kHost)};
  sim::PeerNet net{timers, world.random()};
  sim::SimPeers host_peers{net, kHost, world.executor(kHost)};
  sim::SimPeers relay_peers{net, kRelay, world.executor(kRelay)};
  NodeRequests requests{host_peers, kHost, [this] { return service.view(); }};
  NodeRequests relay{relay_peers, kRelay, [this] { return service.view(); }};
  std::vector<container::Found> containers;
  std::vector<std::pair<std::string, bool>> attachments;
  sim::FakeExecRunner runner{world.executor(kHost)};
  ExecHost host{{world.executor(kHost), timers, world.random(), service,
                 [this]() -> const std::vector<container::Found>& { return containers; },
                 [this](const std::string& id, bool is_attached) {
                   attachments.emplace_back(id, is_attached);
                 }},
                runner};
};

TEST_F(ExecHostTest, OnlyTheRunningContainerOfTheCurrentRunIsUsed) {
  containers.insert(containers.begin(), container::Found(containers[0]));
  containers[0].id = "leaving";
  containers[0].run.epoch = 6;
  open();
  EXPECT_EQ(command().container, "current");
  containers[1].is_dead = true;
  EXPECT_THAT(try_open().error().context, HasSubstr("has no running container"));
}

TEST_F(ExecHostTest, AClientAttachesOnlyToAContainerThatHasNotStarted) {
  const ExecAttach attach{run, {.command = {}}};
  EXPECT_THAT(request(attach).error().context, HasSubstr("awaits a client"));
  containers[0].state = container::Found::State::created;
  for (std::size_t i = 0; i < ExecHost::kMaxSessions; ++i) ASSERT_TRUE(request(attach));
  attachments.clear();
  EXPECT_TRUE(request(attach)) << "the limit of exec sessions refuses no run";
  EXPECT_THAT(attachments, testing::ElementsAre(testing::Pair("current", true),
                                                testing::Pair("current", false)));
}

TEST_F(ExecHostTest, AFencedNodeStartsNothing) {
  service.now.is_fenced = true;
  EXPECT_THAT(try_open().error().context, HasSubstr("is fenced"));
  EXPECT_TRUE(runner.commands.empty());
}

TEST_F(ExecHostTest, SessionsAreLimitedAndClosingOneFreesItsSlot) {
  std::uint64_t last = 0;
  for (std::size_t i = 0; i < ExecHost::kMaxSessions; ++i) last = open();
  EXPECT_EQ(try_open().error().code, core::Errc::limit);
  EXPECT_TRUE(request(ExecClose{last}));
  EXPECT_TRUE(command().is_hung_up);
  EXPECT_TRUE(try_open());
}

TEST_F(ExecHostTest, ASessionExpiresOnlyIfItsRelayStopsSending) {
  const std::uint64_t session = open();
  for (int i = 0; i < 10; ++i) {
    world.run_for(kExecIdleTimeout - seconds(1));
    EXPECT_TRUE(send(session, Kind::ping, ""));
  }
  EXPECT_FALSE(request(ExecRead{session}, kHost));
  EXPECT_FALSE(command().is_hung_up);
  world.run_for(kExecIdleTimeout + seconds(1));
  EXPECT_TRUE(command().is_hung_up);
  EXPECT_EQ(host.session_count(), 0U);
  EXPECT_FALSE(request(ExecRead{session}));
}

TEST_F(ExecHostTest, UnreadOutputBlocksTheCommandAndStaysBoundedAfterItsExit) {
  constexpr std::size_t kPiece = container::kMaxExecPayload;
  constexpr std::size_t kPieces = 100;
  const std::uint64_t session = open();
  command().output.assign(kPieces, {.bytes = std::string(kPiece, 'x')});
  settle();
  EXPECT_EQ(command().output.size(), kPieces - ExecSession::kOutputWindow / kPiece);
  command().result = 3;
  settle();
  EXPECT_EQ(command().output.size(), kPieces - ExecSession::kOutputAfterExit / kPiece);

  std::string all;
  for (ExecFrames frames; !frames.is_last; all += frames.bytes) frames = read(session);
  EXPECT_TRUE(all == container::exec_frame_bytes(Kind::output, std::string(kPieces * kPiece, 'x')) +
                         exec_result_frame(3));
}

TEST_F(ExecHostTest, InputIsRefusedWhileTheCommandDoesNotReadAndNoneIsLost) {
  const std::uint64_t session = open();
  command().reads_input = false;
  EXPECT_TRUE(send(session, Kind::input, "a"));
  EXPECT_TRUE(send(session, Kind::input, "b"));
  EXPECT_FALSE(send(session, Kind::input, "c"));
  command().reads_input = true;
  settle();
  EXPECT_TRUE(send(session, Kind::input, "c"));
  EXPECT_TRUE(send(session, Kind::input_end, ""));
  EXPECT_TRUE(send(session, Kind::resize, container::resize_payload({30, 100})));
  settle();
  EXPECT_EQ(command().input, "abc");
  EXPECT_TRUE(command().is_input_closed);
  EXPECT_EQ(command().size, (container::TerminalSize{30, 100}));
}

TEST_F(ExecHostTest, AnUnknownExitStatusIsAnError) {
  const std::uint64_t session = open();
  EXPECT_EQ(read(session).bytes, "");
  command().result.emplace(core::fail(core::Errc::unknown, "Docker is gone"));
  settle();
  const ExecFrames frames = read(session);
  EXPECT_TRUE(frames.is_last);
  EXPECT_EQ(frames.bytes.substr(8), R"({"error":"unknown","message":"Docker is gone"})");
}

}  // namespace drivers::exec_host_test
