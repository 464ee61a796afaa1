#include "tests/streams/sim/kafka/leader_history.h"

#include <gtest/gtest.h>

#include <algorithm>

#include "streams/kafka/leader_epochs.h"
#include "streams/kafka/partition_leaders.h"
#include "streams/model/features.h"
#include "streams/model/topic.h"

namespace sim {

void LeaderHistory::observe(const stream::View& view) {
  for (const auto& [id, row] : view.streams) {
    if (!view.nodes.cluster.supports(stream::feature::kOpeningAhead)) {
      terms_[{id, drivers::current_leader_epoch(row)}].is_from_earlier_level = true;
      continue;
    }
    const kafka::Leader leader = drivers::reported_leader(view, row);
    if (leader.id < 0) continue;
    Term& term = terms_[{id, leader.epoch}];
    if (term.leader < 0) term.leader = leader.id;
    EXPECT_EQ(term.leader, leader.id) << row.name << " has two leaders at epoch " << leader.epoch;
    EXPECT_FALSE(view.nodes.find(static_cast<core::NodeId>(leader.id))->fenced) << row.name;
    const kafka::Leader hint = drivers::serving_leader(view, row);
    EXPECT_TRUE(hint.id < 0 || (hint.id == leader.id && hint.epoch == leader.epoch)) << row.name;
    if (std::cmp_greater(leader.epoch, std::max<std::uint64_t>(raw(row.epoch), 1))) {
      term.had_stand_in = true;
    } else {
      term.owner = row.owner;
    }
    if (row.transfer) term.had_transfer = true;
  }
}

void LeaderHistory::check_epoch_changes() const {
  for (const auto& [key, term] : terms_) {
    const auto later = terms_.find({key.first, key.second + 1});
    if (later == terms_.end() || later->second.leader != term.leader) continue;
    const bool has_restarted = term.owner && later->second.owner != term.owner;
    EXPECT_TRUE(has_restarted || term.had_transfer || term.is_from_earlier_level)
        << "stream " << raw(key.first) << " left epoch " << key.second << " but kept its leader";
  }
}

std::uint64_t LeaderHistory::stand_ins() const {
  return static_cast<std::uint64_t>(
      std::ranges::count_if(terms_, [](const auto& one) { return one.second.had_stand_in; }));
}

}  // namespace sim
