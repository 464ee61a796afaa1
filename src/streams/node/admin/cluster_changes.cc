#include "streams/node/admin/cluster_changes.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <string>
#include <utility>
#include <vector>

#include "streams/model/balance/node_status.h"

namespace drivers {
namespace {

// A node that has just been upgraded is ready before it has uploaded its previous WAL.
constexpr core::Time kOldWalTimeout = std::chrono::seconds(10);
constexpr core::Time kOldWalPollInterval = std::chrono::milliseconds(50);

/// True if WALs of an older release are the only obstacle to `level`.
bool waits_only_for_wals(const cluster::Nodes& nodes, std::uint32_t level) {
  const auto runs_old_release = [level](const auto& entry) {
    return !entry.second.fenced && entry.second.newest_format < level;
  };
  const auto is_old = [level](const cluster::LifeRow& row) { return row.newest_format < level; };
  return std::ranges::none_of(nodes.rows, runs_old_release) &&
         std::ranges::any_of(nodes.lives, is_old);
}

}  // namespace

ports::Task<core::Result<void>> request_transfer(Node& self, std::string name, core::NodeId to,
                                                 bool pins) {
  const stream::ViewPtr view = self.proposer().view();
  const core::StreamId* id = view->names.find(name);
  if (id == nullptr)
    co_return core::fail(core::Errc::not_found, "there is no stream '" + name + "'");
  if (view->balance.mode_of(to) == stream::NodeMode::draining) {
    co_return core::fail(
        core::Errc::conflict,
        fmt::format("node {0} is draining; run `clouduler admin drain {0} --undo` first", raw(to)));
  }
  std::vector<stream::Command> commands;
  commands.emplace_back(stream::TransferStream{.life = self.life(), .stream = *id, .to = to});
  if (pins && stream::supports_balancing(*view)) {
    // In one batch with the transfer, so that no balancing step can come between the two.
    commands.emplace_back(stream::PinStream{.life = self.life(), .stream = *id, .node = to});
  }
  CO_TRY(const auto outcomes, co_await self.proposer().propose_all(std::move(commands)));
  const cmdlog::Outcome outcome = outcomes.front();
  if (outcome.holds() && !pins && stream::supports_balancing(*view)) {
    const stream::Command unpin = stream::PinStream{.life = self.life(), .stream = *id};
    CO_TRY_VOID(co_await self.proposer().propose(unpin));
  }
  using cmdlog::Verdict;
  if (outcome.holds()) co_return core::Result<void>{};
  if (outcome.verdict == Verdict::not_found) {
    co_return core::fail(core::Errc::not_found, "there is no stream '" + name + "'");
  }
  const std::string target = "node " + std::to_string(raw(to));
  if (outcome.verdict == Verdict::not_live && !stream::is_member(*view, to)) {
    co_return core::fail(core::Errc::not_found, "there is no " + target);
  }
  if (outcome.verdict == Verdict::not_live) {
    co_return core::fail(core::Errc::unavailable,
                         target + " or this node is fenced; check `clouduler admin nodes`");
  }
  co_return core::fail(core::Errc::unavailable,
                       "the stream's owner is fenced; the stream gets a new owner after its "
                       "write-ahead log is recovered");
}

ports::Task<core::Result<void>> set_node_slots(Node& self, core::NodeId node, std::uint32_t slots) {
  if (self.proposer().view()->balance.mode_of(node) == stream::NodeMode::removed) {
    co_return core::fail(core::Errc::not_found, "there is no node " + std::to_string(raw(node)));
  }
  const stream::Command command =
      cluster::SetSlots{.by = self.life(), .node = node, .slots = slots};
  CO_TRY(const cmdlog::Outcome outcome, co_await self.proposer().propose(command));
  if (outcome.holds()) co_return core::Result<void>{};
  if (outcome.verdict == cmdlog::Verdict::not_found) {
    co_return core::fail(core::Errc::not_found, "there is no node " + std::to_string(raw(node)));
  }
  const bool is_invalid = outcome.verdict == cmdlog::Verdict::invalid;
  co_return core::fail(
      is_invalid ? core::Errc::invalid : core::Errc::unavailable,
      std::string("the command log rejected the change: ") + cmdlog::name_of(outcome.verdict));
}

ports::Task<core::Result<std::uint32_t>> raise_format_level(Node& self, ports::Timers& timers,
                                                            std::uint32_t level,
                                                            const bool& is_stopping) {
  const core::Time deadline = timers.now() + kOldWalTimeout;
  while (!is_stopping && timers.now() < deadline &&
         waits_only_for_wals(self.proposer().view()->nodes, level)) {
    co_await timers.sleep_until(timers.now() + kOldWalPollInterval);
  }
  const stream::Command command = cluster::SetFormatLevel{.by = self.life(), .level = level};
  CO_TRY(const cmdlog::Outcome outcome, co_await self.proposer().propose(command));
  if (outcome.holds()) co_return level;
  if (outcome.verdict != cmdlog::Verdict::changed_since) {
    co_return core::fail(core::Errc::unavailable, "this node is fenced");
  }
  std::string old;
  const stream::ViewPtr view = self.proposer().view();
  for (const auto& [id, row] : view->nodes.rows) {
    if (row.fenced || row.newest_format >= level) continue;
    old += fmt::format("{}node {} ({})", old.empty() ? "" : ", ", raw(id), row.build);
  }
  if (!old.empty()) {
    co_return core::fail(core::Errc::unavailable,
                         "upgrade these nodes first, which still run an older release: " + old);
  }
  for (const cluster::LifeRow& row : view->nodes.lives) {
    if (row.newest_format >= level) continue;
    old += fmt::format("{}node {}, epoch {}", old.empty() ? "" : "; ", raw(row.life.node),
                       raw(row.life.epoch));
  }
  co_return core::fail(
      core::Errc::unavailable,
      "a write-ahead log written by an older release is not recovered yet: " + old);
}

}  // namespace drivers
