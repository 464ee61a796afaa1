#include <gtest/gtest.h>

#include "base/core/encoding/codec.h"
#include "tests/containers/service/logs/observed_cluster.h"

namespace tests::node_requests_test {
namespace {

using namespace std::literals;
using drivers::NodeRequest;
using NodeRequestsTest = ObservedClusterTest;

struct WireForm {
  NodeRequest kind;
  std::string body;
  std::string bytes;  // As release 0.3 sends and expects them.
};

std::vector<WireForm> wire_forms() {
  return {{NodeRequest::pull, core::encoded(container::ImageRequest{"x"}), "\x82\x41x\x00"s},
          {NodeRequest::log_text, core::encoded(drivers::LogTextRequest{{"s", "w", 1}, 5}),
           "\x82\x83\x41s\x41w\x01\x05"},
          {NodeRequest::drives, "x", "\x82\x07\x41x"}};
}

ports::Task<core::Result<std::string>> echo(core::NodeId, std::string message) {
  co_return message;
}

TEST_F(NodeRequestsTest, RequestsAreSentInTheFormThatOlderReleasesExpect) {
  b.peers.on_ask(ports::PeerTopic::node, echo);
  for (const WireForm& form : wire_forms()) {
    EXPECT_EQ(world.run(kA, a.requests.send(kB, form.kind, form.body, 1s)).value(), form.bytes);
  }
}

TEST_F(NodeRequestsTest, RequestsOfOlderReleasesReachTheHandlerOfTheirKind) {
  for (const WireForm& form : wire_forms()) {
    const auto send = [&] {
      return world.run(kA, a.peers.ask(kB, ports::PeerTopic::node, form.bytes, 1s));
    };
    EXPECT_FALSE(send());
    b.requests.handle(form.kind, echo);
    EXPECT_EQ(send().value(), form.body);
  }
}

TEST_F(NodeRequestsTest, AMalformedRequestIsCorrupt) {
  for (const char* bytes : {"", "\x82", "\x82\x83", "\x82\x07\x07"}) {
    const auto response = world.run(kA, a.peers.ask(kB, ports::PeerTopic::node, bytes, 1s));
    ASSERT_FALSE(response);
    EXPECT_EQ(response.error().code, core::Errc::corrupt);
  }
}

}  // namespace
}  // namespace tests::node_requests_test
