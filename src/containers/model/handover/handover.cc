#include "containers/model/handover/handover.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>

#include "base/core/encoding/duration.h"
#include "containers/model/placement/claim.h"
#include "containers/model/quorum/timing.h"

namespace container {
namespace {

/// What instances that wait for a node would write to, wherever they go.
std::set<Writer> wanted_claims(const State& state) {
  std::map<std::string, Drive> drives;
  for (const auto& [id, node] : state.nodes) {
    for (const auto& [name, drive] : node.facts.drives) {
      if (drive.is_replicated) drives.emplace(name, drive);
    }
  }
  std::set<Writer> wanted;
  if (drives.empty()) return wanted;
  for (const auto& [key, row] : state.instances) {
    if (row.node != core::NodeId{} || is_completed(row)) continue;
    for (Claim& claim : claims_of(*find_spec(state, key), drives)) {
      wanted.insert({std::move(claim), {key, 0}});
    }
  }
  return wanted;
}

class Handovers {
 public:
  Handovers(const State& state, const Contacts& contacts, core::Time now, core::WallMs at_ms)
      : state_(state), contacts_(contacts), now_(now), at_ms_(at_ms) {}

  void look_at(const Run& run, const LeavingRow& row) {
    const NodeRow& node = *find_node(state_, row.node);
    if (node.is_reachable) {
      wait(run, {}, fmt::format("node {} is stopping the old container", node.name));
    } else if (state_.settings.handover == Handover::prompt) {
      give_up(run, node, GivenUp::prompt, now_ - contacts_.last_heard(row.node));
    } else if (!node.facts.has_guard || contacts_.unsure.contains(row.node)) {
      // Q27: nothing makes sure that it ends by itself.
      wait(run, {},
           fmt::format(
               "node {} is unresponsive and {}, so the old container may still be running; wait "
               "for the node to return, or power it off and run `clouduler node confirm-down`",
               node.name,
               node.facts.has_guard ? "previously failed to stop a container"
                                    : "had no guard when it last reported"));
    } else {
      look_at_clock(run, row, node);
    }
  }

  HandoverPlan take() { return std::move(plan_); }

 private:
  void look_at_clock(const Run& run, const LeavingRow& row, const NodeRow& node) {
    const core::Time heard = contacts_.last_heard(row.node);
    const core::Time ends = heard + longest_afterlife(core::from_ms(node.fence_timeout_ms),
                                                      core::from_ms(row.grace_ms));
    if (now_ > ends) {
      give_up(run, node, GivenUp::waited, now_ - heard);
      return;
    }
    wait(run, ends - now_,
         fmt::format("node {} is unresponsive; the old container will have stopped within {}",
                     node.name, core::rounded_duration_text(core::ms_of(ends - now_))));
  }

  void wait(const Run& run, core::Time safe_in, std::string why) {
    plan_.waits.emplace(run, HandoverWait{safe_in, std::move(why)});
  }

  void give_up(const Run& run, const NodeRow& node, GivenUp why, core::Time waited) {
    plan_.commands.push_back(GiveUpRun{.lead = state_.lead.index,
                                       .run = run,
                                       .flagged = node.flagged,
                                       .why = why,
                                       .waited_ms = core::ms_of(waited),
                                       .at_ms = at_ms_});
  }

  const State& state_;
  const Contacts& contacts_;
  const core::Time now_;
  const core::WallMs at_ms_;
  HandoverPlan plan_;
};

}  // namespace

core::Time Contacts::last_heard(core::NodeId node) const {
  const core::Time first = first_contact(began);
  const auto found = heard.find(node);
  return found == heard.end() ? first : std::max(first, found->second);
}

HandoverPlan plan_handover(const State& state, const Contacts& contacts, core::Time now,
                           core::WallMs at_ms) {
  if (state.leaving.empty()) return {};
  const std::set<Writer> wanted = wanted_claims(state);
  Handovers handovers(state, contacts, now, at_ms);
  for (const auto& [run, row] : state.leaving) {
    const bool is_in_the_way =
        state.removed.contains(row.node) || find_writer(wanted, row.claims).has_value();
    if (is_in_the_way) handovers.look_at(run, row);
  }
  return handovers.take();
}

}  // namespace container
