#pragma once

#include <gtest/gtest.h>

#include <algorithm>
#include <cstddef>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "containers/model/state/format.h"
#include "sim/containers/container_host.h"
#include "sim/containers/container_judge.h"

namespace sim {

inline const container::InstanceKey kWriter{"shop", "writer", 1};

/// Three container nodes on simulated machines, all well, with quick settings.
class ContainerNodeWorld : public testing::Test {
 protected:
  ContainerNodeWorld() {
    for (std::uint32_t i = 1; i <= 3; ++i) make_host(i);
  }

  void TearDown() override { EXPECT_EQ(judge_.breach(), ""); }

  /// In place of the one that there is, before it starts. Without the command that has the storage
  /// shut others out, if `is_blind`.
  void make_host(std::uint32_t number, bool is_blind = false) {
    drivers::ContainerNodeOptions node;
    node.node = core::NodeId{number};
    node.cluster = kIdentity;
    node.facts.address = "n" + std::to_string(number) + ":1";
    node.first_peers[core::NodeId{1}] = "n1:1";
    if (number == 1) {
      node.founding = container::FoundCluster{.identity = kIdentity,
                                              .label = "",
                                              .node = "n1",
                                              .address = "n1:1",
                                              .key = "k1",
                                              .format_level = founding_level_};
    }
    ContainerWorld shared{world_, net_, judge_};
    shared.contents = &contents_;
    shared.backups = &remote_;
    shared.marks = &marks_;
    if (lan_) shared.lan = &*lan_;
    if (!is_blind) shared.storage = &storage_;
    hosts_.resize(std::max<std::size_t>(hosts_.size(), number));
    hosts_[number - 1] = std::make_unique<ContainerHost>(shared, std::move(node), true);
    host(number).files().mounted["shared"] = {
        .path = "/replicated", .is_replicated = true, .id = "s"};
    host(number).machine().registry = {"good"};
  }

  ContainerHost& host(std::uint32_t number) { return *hosts_.at(number - 1); }
  container::StatePtr view(std::uint32_t number = 1) { return host(number).daemon()->view(); }

  cmdlog::Outcome propose(container::Command command, std::uint32_t at = 1) {
    const auto outcome =
        world_.run(core::NodeId{at}, host(at).daemon()->propose(std::move(command)));
    EXPECT_TRUE(outcome) << outcome.error().context;
    return outcome.value_or(cmdlog::Outcome{cmdlog::Verdict::invalid});
  }

  bool wait(const std::function<bool()>& fact) {
    return world_.run_until(fact, std::chrono::seconds(60));
  }

  /// The first one. For hours of simulated time: three nodes would spend them on heartbeats.
  void start_alone() {
    host(1).start_daemon();
    ASSERT_TRUE(wait([&] { return host(1).daemon()->life().has_value(); }));
  }

  /// All three have begun to work, the last two in this role.
  void start_all(container::NodeRole role = container::NodeRole::voter) {
    ASSERT_NO_FATAL_FAILURE(start_alone());
    for (std::uint32_t i = 2; i <= 3; ++i) {
      const std::string name = "n" + std::to_string(i);
      propose(container::IssueToken{.hash = name, .role = role, .expires_ms = 1'900'000'000'000});
      propose(container::AddNode{
          .token_hash = name, .name = name, .address = name + ":1", .key = name});
      host(i).start_daemon();
      ASSERT_TRUE(wait([&] { return host(i).daemon()->life().has_value(); }));
      ASSERT_TRUE(wait([&] { return votes(i) == (role == container::NodeRole::voter); }));
    }
    container::FailoverSettings fast;
    fast.probe_interval_ms = 500;
    fast.fence_timeout_ms = 2000;
    fast.node_timeout_ms = 4000;
    fast.stop_grace_ms = 500;
    propose(container::SetFailoverSettings{.settings = fast});
  }

  /// As the first node knows it.
  std::uint32_t leader() {
    return static_cast<std::uint32_t>(host(1).consensus().standing().leader.value());
  }

  bool votes(std::uint32_t number) {
    for (const ports::Member& member : host(1).consensus().standing().members) {
      if (member.node == core::NodeId{number}) return member.is_voter;
    }
    return false;
  }

  /// A service that writes to the shared drive, on a node that does not lead: the second. Returns
  /// its number.
  std::uint32_t deploy_writer(std::optional<std::uint64_t> grace_ms = {}) {
    container::ServiceSpec writer;
    writer.name = "writer";
    writer.image = "good";
    writer.restart.when = container::RestartWhen::always;
    writer.stop_grace_ms = grace_ms;
    writer.mounts.push_back({.kind = container::MountKind::drive,
                             .source = "shared",
                             .path = "data",
                             .target = "/data",
                             .content = {}});
    container::StackSpec stack;
    stack.services["writer"] = writer;
    propose(container::DeployStack{.name = "shop", .spec = stack, .source = {}, .variables = {}});
    EXPECT_TRUE(wait([&] { return runs(1) || runs(2) || runs(3); }));
    if (where() == 2) return 2;
    propose(container::MoveInstance{
        .instance = kWriter, .epoch = view()->instances.at(kWriter).epoch, .to = core::NodeId{2}});
    EXPECT_TRUE(wait([&] { return runs(2); }));
    return 2;
  }

  /// 0: it runs nowhere.
  std::uint32_t where() { return runs(1) ? 1 : runs(2) ? 2 : runs(3) ? 3 : 0; }
  std::uint32_t other_than(std::uint32_t number) { return number % 3 + 1; }

  std::size_t count_events(const std::string& what, std::uint32_t at) {
    std::size_t count = 0;
    for (const container::EventRow& event : view(at)->events) count += event.what == what;
    return count;
  }

  /// The time that each run has to stop once its node has given up on itself, as its guard knows
  /// it.
  std::vector<core::Time> guarded_graces(std::uint32_t number) {
    std::vector<core::Time> graces;
    host(number).guard().board().each(
        [&](const guard::Watched& run) { graces.push_back(core::Time(run.grace_us)); });
    return graces;
  }

  bool is_open(std::uint32_t number) {
    return host(number).daemon()->reconciler().fence().state() == container::FenceState::open;
  }

  bool runs(std::uint32_t number) {
    for (const SimMachine::Span& span : host(number).machine().spans()) {
      if (!span.ended) return true;
    }
    return false;
  }

  static constexpr core::ClusterIdentity kIdentity{7, 8};
  std::uint32_t founding_level_ = container::kNewestFormat;
  SimWorld world_{1};
  SimTimers timers_{world_};
  PeerNet net_{timers_, world_.random()};
  std::optional<SimLan> lan_;  // Set it before make_host() to give the host a cluster network.
  RaftJudge judge_;
  DriveMarks marks_;
  DriveContents contents_;
  SimBackupRemote remote_{world_};
  SimStorageFence storage_{world_};
  ContainerHosts hosts_;
};

}  // namespace sim
