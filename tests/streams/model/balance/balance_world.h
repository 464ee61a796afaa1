#pragma once

#include <algorithm>
#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "streams/model/balance/balance_plan.h"
#include "streams/model/balance/node_status.h"
#include "streams/model/features.h"
#include "streams/model/state/apply.h"
#include "tests/streams/support/founding.h"

namespace stream {

/// A view that changes only through commands, with nodes that hand streams over at once.
class BalanceWorld {
 public:
  explicit BalanceWorld(std::uint32_t nodes, std::uint32_t level = feature::kBalancing.level) {
    cluster::FoundCluster founding = tests::founding();
    founding.format_level = level;
    run(founding);
    for (std::uint32_t id = 1; id <= nodes; ++id) start(id);
  }

  cmdlog::Outcome run(const Command& command) { return apply(view, command); }

  core::Life life(std::uint32_t id) const {
    return {core::NodeId{id}, view.nodes.find(core::NodeId{id})->epoch};
  }
  std::uint64_t streams(std::uint32_t id) const { return streams_on(view, core::NodeId{id}); }
  std::uint64_t owner(core::StreamId id) const { return core::raw(view.find(id)->owner.node); }

  void start(std::uint32_t id, std::uint32_t slots = 1) {
    run(cluster::RegisterNode{.node = core::NodeId{id}, .address = "http://n", .slots = slots});
    run(tests::open_wal(life(id)));
  }
  void fence(std::uint32_t id) { run(cluster::FenceSelf{life(id)}); }
  /// Node 1 recovers the write-ahead log of a fenced node.
  void recover(std::uint32_t id) {
    run(cluster::RecoverLife{.by = life(1), .ended = life(id), .of = life(id)});
  }

  cmdlog::Verdict set_mode(std::uint32_t id, NodeMode mode) {
    return run(SetNodeMode{life(1), core::NodeId{id}, mode}).verdict;
  }
  cmdlog::Verdict pin(core::StreamId stream, std::uint32_t id) {
    return run(PinStream{life(1), stream, core::NodeId{id}}).verdict;
  }

  std::vector<core::StreamId> create(std::uint32_t id, std::size_t count, std::uint64_t rate = 0) {
    std::vector<core::StreamId> created;
    for (std::size_t i = 0; i < count; ++i) {
      const std::string name = "s" + std::to_string(core::raw(view.next_stream));
      created.push_back(core::StreamId{run(CreateStream{.life = life(id), .name = name}).value});
      if (rate > 0) rates[created.back()] = rate;
    }
    return created;
  }

  /// Every node reports `rates` for the streams that it owns.
  void report() {
    std::map<core::NodeId, NodeTraffic> reports;
    for (const auto& [id, rate] : rates) {
      NodeTraffic& traffic = reports[view.find(id)->owner.node];
      traffic.bytes_per_s += rate;
      traffic.busiest.push_back({id, rate});
    }
    for (const auto& [id, row] : view.nodes.rows) {
      NodeTraffic& traffic = reports[id];
      std::ranges::stable_sort(traffic.busiest, std::greater<>(), &StreamTraffic::bytes_per_s);
      traffic.busiest.resize(std::min(traffic.busiest.size(), kMaxBusiestStreams));
      run(ReportTraffic{{id, row.epoch}, traffic});
    }
  }

  Census census(BalanceScope scope = BalanceScope::all) const {
    CensusTaker taker(view, scope);
    for (const auto& [id, row] : view.streams) taker.add(id, row);
    return std::move(taker).finish();
  }
  BalancePlan plan(Tolerance tolerance = kStopTolerance) const {
    return plan_balance(census(), tolerance);
  }

  std::uint64_t start_moves(std::vector<StreamMove> moves) {
    return run(MoveStreams{life(1), std::move(moves), view.balance.moves}).value;
  }

  void finish_transfers() {
    const auto pending = view.transfers;
    for (const auto& [id, nothing] : pending) {
      const StreamRow& row = *view.find(id);
      run(ReleaseStreams{row.owner, row.owner, {{id, row.epoch, row.end, false}}});
    }
  }

  /// Carries out steps until the plan is empty, and returns the number of moves.
  std::uint64_t rebalance(BalanceScope scope = BalanceScope::all);

  View view;
  std::map<core::StreamId, std::uint64_t> rates;
};

}  // namespace stream
