#include <gtest/gtest.h>

#include <string>

#include "containers/adapters/identity/node_file.h"
#include "containers/adapters/peers/frame.h"
#include "tests/base/support/golden.h"

namespace adapters {
namespace {

using core::Errc;
using core::NodeId;
using ports::PeerTopic;

TEST(PeerFrameTest, AHeadComesBackAsItWas) {
  const FrameHead head{
      .kind = FrameKind::question, .topic = PeerTopic::probe, .number = 77, .length = 5};
  const std::string frame = make_frame(head, "hello");
  ASSERT_EQ(frame.size(), kFrameHeadSize + 5);
  EXPECT_EQ(parse_frame_head(frame.substr(0, kFrameHeadSize), 5), head);
}

TEST(PeerFrameTest, WhatIsTooLongOrNoFrameIsRefusedBeforeItIsRead) {
  const std::string frame = make_frame(FrameHead{}, "hello").substr(0, kFrameHeadSize);
  const auto longer = parse_frame_head(frame, 4);
  ASSERT_FALSE(longer);
  EXPECT_EQ(longer.error().context, "the peer announced a frame of 5 bytes; the maximum is 4");
  EXPECT_FALSE(parse_frame_head("GET / HTTP/1.1\r\n", ports::kLongestPeerMessage));
  EXPECT_FALSE(parse_frame_head(frame.substr(1), 5));
}

// Nodes of different versions greet each other with this: bytes never change their meaning.
TEST(PeerFrameTest, AHelloIsWhatItWasInVersionOne) {
  const PeerHello hello{.version = 1,
                        .wish = PeerWish::renew,
                        .lane = 2,
                        .cluster = {0x0102030405060708, 0x090A0B0C0D0E0F10},
                        .generation = 3,
                        .node = NodeId{4}};
  const std::string sent = tests::golden("containers/peer_hello_1.bin", encode_hello(hello));
  EXPECT_EQ(encode_hello(hello), sent);
  EXPECT_EQ(parse_hello(sent), hello);
  EXPECT_EQ(parse_hello(sent + "what a newer version adds"), hello);
  for (std::size_t size = 0; size < sent.size(); ++size) {
    EXPECT_FALSE(parse_hello(sent.substr(0, size))) << size;
  }
}

TEST(PeerFrameTest, AHelloMaySayWhereItsSenderIs) {
  PeerHello hello{.cluster = {1, 2}, .generation = 3, .node = NodeId{4}};
  hello.address = "10.0.0.1:8421";
  EXPECT_EQ(parse_hello(encode_hello(hello)), hello);
  EXPECT_EQ(parse_hello(encode_hello(hello) + "more"), hello);
}

TEST(PeerFrameTest, AnErrorKeepsItsCodeAndItsLine) {
  for (const Errc code :
       {Errc::unavailable, Errc::unknown, Errc::not_found, Errc::conflict, Errc::fenced,
        Errc::invalid, Errc::corrupt, Errc::limit, Errc::full, Errc::elsewhere}) {
    const core::Error error{code, "a line"};
    EXPECT_EQ(parse_failure(encode_failure(error)), error);
  }
  EXPECT_EQ(parse_failure("").code, Errc::unknown);
  EXPECT_EQ(parse_failure("\xFF"
                          "newer")
                .code,
            Errc::unknown);
}

TEST(NodeFileTest, IsReadAsItWasWrittenInVersionOne) {
  const NodeFile content{NodeId{3}, {1, 2}, 1, {{NodeId{1}, "10.0.0.1:8421"}, {NodeId{3}, "b:1"}}};
  const std::string stored = tests::golden("containers/node_file_1.bin", encode_node_file(content));
  EXPECT_EQ(encode_node_file(content), stored);
  EXPECT_EQ(decode_node_file(stored), content);
}

TEST(NodeFileTest, DamageIsNoticedAndANewerVersionIsNamed) {
  std::string bytes = encode_node_file(NodeFile{NodeId{3}, {1, 2}, 1, {}});
  for (std::size_t i = 0; i < bytes.size(); ++i) {
    bytes[i] = static_cast<char>(bytes[i] ^ 1);
    EXPECT_FALSE(decode_node_file(bytes)) << i;
    bytes[i] = static_cast<char>(bytes[i] ^ 1);
    EXPECT_FALSE(decode_node_file(bytes.substr(0, i))) << i;
  }
}

}  // namespace
}  // namespace adapters
