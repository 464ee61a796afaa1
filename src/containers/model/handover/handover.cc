#include "containers/model/handover/handover.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>

#include "base/core/encoding/duration.h"
#include "containers/model/drives/mounts.h"
#include "containers/model/placement/claim.h"
#include "containers/model/placement/claim_rules.h"
#include "containers/model/quorum/timing.h"
#include "containers/model/state/features.h"

namespace container {
namespace {

class Handovers {
 public:
  Handovers(const State& state, const Contacts& contacts, core::Time now, core::WallMs at_ms)
      : state_(state), contacts_(contacts), now_(now), at_ms_(at_ms) {}

  void look_at(const Run& run, const LeavingRow& row) {
    const NodeRow& node = *find_node(state_, row.node);
    if (node.is_reachable) return wait(run, {}, stopping_text(node, row));
    const bool is_prompt = state_.settings.handover == Handover::prompt;
    // Q27: otherwise nothing makes sure that it ends by itself.
    const bool ends_in_time = node.facts.has_guard && !contacts_.unsure.contains(row.node);
    const std::set<std::string> drives = drives_to_fence(row);
    if (!is_prompt && !ends_in_time && drives.empty()) return wait_for_operator(run, node);

    const core::Time ends = end_of_wait(row.node, row.grace_ms);
    if (!is_prompt && now_ <= ends) {
      return wait(
          run, ends - now_,
          fmt::format("node {} is unresponsive; the old container will have stopped within {}",
                      node.name, core::rounded_duration_text(core::ms_of(ends - now_))));
    }
    bool is_fenced = true;
    for (const std::string& drive : drives) is_fenced = fence(row.node, drive) && is_fenced;
    if (!is_fenced) {
      wait(run, {}, fmt::format("the storage must fence node {} first", node.name));
    } else if (is_prompt || ends_in_time) {
      give_up(run, node, is_prompt ? GivenUp::prompt : GivenUp::waited,
              now_ - contacts_.last_heard(row.node));
    } else {
      release_fenced(run, row);
    }
  }

  void release_fenced(const Run& run, const LeavingRow& row) {
    const auto is_fenced = [&](const Claim& claim) {
      return mount_of(state_, row.node, claim.drive).phase == MountPhase::fenced;
    };
    if (std::ranges::none_of(row.claims, is_fenced)) return;
    plan_.commands.push_back(ReleaseFencedClaims{.lead = state_.lead.index, .run = run});
  }

  /// After a forced quorum recovery, a node may have had writers that this log does not know.
  void fence_earlier_generation() {
    if (state_.cluster.generation == 1) return;
    for (const auto& [id, node] : state_.nodes) {
      if (node.is_reachable || now_ <= end_of_wait(id, node.stop_grace_ms)) continue;
      for (const auto& [drive, mount] : node.mounts) {
        if (!mount.client.empty() && !state_.reclaimed.contains(drive)) fence(id, drive);
      }
    }
  }

  HandoverPlan take() { return std::move(plan_); }

 private:
  bool has_mount_rows() const { return state_.cluster.supports(feature::kStorageFencing); }

  core::Time end_of_wait(core::NodeId node, std::uint64_t grace_ms) const {
    // The guard can die just before it would have killed the container.
    const NodeRow& row = *find_node(state_, node);
    return contacts_.last_heard(node) +
           longest_afterlife(core::from_ms(row.fence_timeout_ms),
                             core::from_ms(grace_ms + row.facts.watchdog_ms));
  }

  /// Without mount rows, the leader's driver fences before it proposes a GiveUpRun.
  std::set<std::string> drives_to_fence(const LeavingRow& row) const {
    std::set<std::string> drives = drives_of(row.claims);
    std::erase_if(drives, [&](const std::string& drive) {
      return !has_mount_rows() || !has_storage_fence(state_, row.node, drive);
    });
    return drives;
  }

  /// Begins the fence of an unreachable node's mount. Returns whether the fence is complete.
  bool fence(core::NodeId node, const std::string& drive) {
    const MountPhase phase = mount_of(state_, node, drive).phase;
    if (phase == MountPhase::active && begun_.emplace(node, drive).second) {
      plan_.commands.push_back(BeginFence{.lead = state_.lead.index,
                                          .node = node,
                                          .drive = drive,
                                          .flagged = find_node(state_, node)->flagged,
                                          .at_ms = at_ms_});
    }
    return phase == MountPhase::fenced;
  }

  std::string stopping_text(const NodeRow& node, const LeavingRow& row) const {
    const std::string text = fmt::format("node {} is stopping the old container", node.name);
    for (const std::string& drive : drives_of(row.claims)) {
      if (node.facts.drives.contains(drive)) continue;
      std::string next = "the storage will fence the node if the stop or the flush times out";
      if (!has_storage_fence(state_, row.node, drive)) {
        next =
            "the drive has no storage fence, so if the container cannot be killed, restore the "
            "mount or reboot the node";
      } else if (!has_mount_rows()) {
        next = "to have it fenced, power the node off; " +
               feature::kStorageFencing.refusal(state_.cluster.format_level);
      }
      return fmt::format("{}, but has lost drive {}; {}", text, drive, next);
    }
    return text + " and flushing its writes";
  }

  void wait_for_operator(const Run& run, const NodeRow& node) {
    wait(run, {},
         fmt::format(
             "node {} is unresponsive and {}, so the old container may still be running; wait "
             "for the node to return, or power it off and run `clouduler node confirm-down`",
             node.name,
             node.facts.has_guard ? "previously failed to stop a container"
                                  : "had no guard when it last reported"));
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
  std::set<std::pair<core::NodeId, std::string>> begun_;
  HandoverPlan plan_;
};

}  // namespace

std::set<Writer> wanted_claims(const State& state) {
  const std::map<std::string, Drive> drives = replicated_drives(state);
  std::set<Writer> wanted;
  if (drives.empty()) return wanted;
  for (const auto& [key, row] : state.instances) {
    if (row.node != core::NodeId{} || is_completed(row)) continue;
    for (Claim& claim : claims_of(state, key, drives)) {
      wanted.insert({std::move(claim), {key, 0}});
    }
  }
  return wanted;
}

core::Time Contacts::last_heard(core::NodeId node) const {
  const core::Time first = first_contact(began);
  const auto found = heard.find(node);
  return found == heard.end() ? first : std::max(first, found->second);
}

HandoverPlan plan_handover(const State& state, const Contacts& contacts, core::Time now,
                           core::WallMs at_ms) {
  Handovers handovers(state, contacts, now, at_ms);
  handovers.fence_earlier_generation();
  if (state.leaving.empty()) return handovers.take();
  const std::set<Writer> wanted = wanted_claims(state);
  for (const auto& [run, row] : state.leaving) {
    if (find_node(state, row.node)->is_reachable) handovers.release_fenced(run, row);
    const bool is_in_the_way =
        state.removed.contains(row.node) || find_writer(wanted, row.claims).has_value();
    if (is_in_the_way) handovers.look_at(run, row);
  }
  return handovers.take();
}

}  // namespace container
