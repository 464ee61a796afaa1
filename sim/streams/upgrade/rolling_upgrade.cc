#include "sim/streams/upgrade/rolling_upgrade.h"

#include <algorithm>
#include <chrono>

#include "sim/base/draw.h"
#include "sim/base/released_levels.h"

namespace sim {
namespace {

constexpr core::Time kMaxUpgradePause = std::chrono::milliseconds(400);

ports::Task<void> propose_newest_level(drivers::Node& node) {
  const stream::Command command = cluster::SetFormatLevel{node.life(), cluster::kNewestFormat};
  (void)co_await node.proposer().propose(command);
}

}  // namespace

std::uint32_t starting_stream_level(std::uint64_t seed, std::uint32_t oldest) {
  return starting_level(seed, kReleasedStreamLevels, oldest, cluster::kNewestFormat);
}

void RollingUpgrade::add(StreamNode& node) {
  if (node.options().newest_format < cluster::kNewestFormat) nodes_.push_back({&node});
}

void RollingUpgrade::start_within(core::Time period) {
  if (is_done()) return;
  world_.at(world_.now() + draw_time(random_, {}, period), [this] {
    step();
    start_within(kMaxUpgradePause);
  });
}

void RollingUpgrade::step() {
  StreamNode& any = *nodes_[random_.below(nodes_.size())].node;
  const auto old = std::ranges::find_if(nodes_, [](const Upgraded& one) {
    return one.node->is_up() && one.node->lives() == one.old_starts;
  });
  if (old != nodes_.end()) {
    old->node->log_line("restarts for the upgrade");
    old->node->crash();
    old->node->start();
    return;
  }
  if (!any.is_up()) return;
  if (!is_installed_) {
    is_installed_ = true;
    for (Upgraded& one : nodes_) {
      one.node->options().newest_format = cluster::kNewestFormat;
      one.old_starts = one.node->lives();
    }
  } else if (any.proposer()->view()->nodes.cluster.format_level < cluster::kNewestFormat) {
    world_.spawn(any.id(), propose_newest_level(*any.node()));
  } else {
    any.log_line("the upgrade is finalized");
    nodes_.clear();
    on_finalized();
  }
}

}  // namespace sim
