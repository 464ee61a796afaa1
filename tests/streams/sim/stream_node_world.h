#pragma once

#include <gtest/gtest.h>

#include <string>

#include "sim/base/timers.h"
#include "sim/streams/store.h"
#include "sim/streams/stream_node.h"
#include "sim/streams/wal.h"
#include "streams/engine/storage/block_reader.h"
#include "streams/model/state/check_view.h"
#include "tests/streams/sim/stream_client.h"

namespace sim {

using std::chrono::milliseconds;
using std::chrono::seconds;
using stream::AppendStatus;

constexpr core::NodeId kNode{1};

/// One node on a simulated world, and one client of it.
class StreamNodeWorld : public ::testing::Test {
 protected:
  StreamNodeWorld()
      : node(StreamNodePorts{world, log, store, [this]() -> ports::WalStore& { return wals; },
                             timers},
             kNode, options()) {
    node.start();
    wait_until_up();
  }

  static StreamNodeOptions options() {
    StreamNodeOptions options;
    options.engine.upload_interval = milliseconds(100);
    options.engine.sweep_interval = milliseconds(200);
    options.engine.orphan_interval = seconds(2);
    options.proposer.resolve_for = milliseconds(300);
    return options;
  }

  void wait_until_up() {
    ASSERT_TRUE(world.run_until([this] { return node.is_up(); }, seconds(30)));
  }
  void crash_and_restart() {
    node.crash();
    node.start();
    wait_until_up();
  }
  bool stop(core::Time limit = seconds(30)) {
    node.stop();
    return world.run_until([this] { return node.state() == StreamNode::State::down; }, limit);
  }

  core::Result<stream::CreateReply> create(const std::string& name,
                                           std::optional<std::uint64_t> ttl_s = std::nullopt) {
    return client.create(name, ttl_s);
  }
  stream::AppendRequest request(const std::string& name, const std::string& text,
                                std::optional<stream::ProducerClaim> producer = std::nullopt) {
    return client.request(name, text, producer);
  }
  core::Result<stream::AppendReply> append(const stream::AppendRequest& request) {
    return client.append(request);
  }
  core::Result<stream::AppendReply> append(const std::string& name, const std::string& text) {
    return client.append(name, text);
  }
  core::Result<stream::AppendReply> close(const std::string& name) {
    stream::AppendRequest close;
    close.name = name;
    close.close = true;
    close.at_ms = timers.wall_now();
    return append(close);
  }

  static ports::Task<void> send(StreamNode& node, stream::AppendRequest request,
                                std::optional<core::Errc>& failure) {
    const auto answer = co_await node.append(request);
    if (!answer) failure = answer.error().code;
  }

  core::Result<stream::ReadReply> read(const std::string& name) { return client.read(name); }
  std::optional<core::Errc> error_at(const std::string& name, core::Offset offset) {
    stream::ReadRequest request;
    request.name = name;
    request.from = stream::ReadStart::offset;
    request.offset = offset;
    request.max_bytes = 1u << 20;
    request.at_ms = timers.wall_now();
    const auto reply = world.run(kClient, node.read(request));
    return reply ? std::nullopt : std::optional(reply.error().code);
  }
  std::string text(const std::string& name) { return client.text(name); }

  const stream::View& view() { return *node.proposer()->view(); }

  SimWorld world{1};
  SimLogStore log;
  SimStore store{world};
  SimWalStore wals{world};
  SimTimers timers{world};
  StreamNode node;
  StreamClient client{world, timers, node};
};

}  // namespace sim
