#include "containers/model/roster/emergency.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <utility>

#include "base/core/encoding/duration.h"
#include "containers/model/handover/reclaim.h"

namespace container {
namespace {

bool is_voter(const State& state, core::NodeId id) {
  return state.nodes.at(id).role == NodeRole::voter;
}

std::size_t count_answering(const State& state, core::NodeId self,
                            const std::vector<Witness>& witnesses) {
  const auto others = std::count_if(witnesses.begin(), witnesses.end(),
                                    [](const Witness& witness) { return witness.answers; });
  return static_cast<std::size_t>(others) + (is_voter(state, self) ? 1 : 0);
}

std::size_t count_voters(const State& state, core::NodeId self) {
  return other_voters(state, self).size() + (is_voter(state, self) ? 1 : 0);
}

/// `b, c and d`.
std::string names_of(const State& state, core::NodeId self, NodeRole role) {
  std::vector<std::string> names;
  for (const auto& [id, node] : state.nodes) {
    if (id != self && node.role == role) names.push_back(node.name);
  }
  if (names.size() < 2) return fmt::format("{}", fmt::join(names, ""));
  const std::string last = std::move(names.back());
  names.pop_back();
  return fmt::format("{} and {}", fmt::join(names, ", "), last);
}

std::string line_about_drives(const State& state) {
  const auto hold = std::chrono::ceil<std::chrono::seconds>(longest_hold(state));
  return fmt::format(
      "- Services that write to a replicated drive start after {}, when no old container can still "
      "be writing.\n",
      core::rounded_duration_text(static_cast<std::uint64_t>(hold.count()) * 1000));
}

std::string line_of(const State& state, const Witness& witness) {
  const NodeRow& node = state.nodes.at(witness.node);
  std::string line = fmt::format("  {} at {} ", node.name, node.facts.address);
  if (!witness.answers) return line + fmt::format("does not respond: {}\n", witness.problem);
  if (witness.applied <= state.applied) {
    return line + "responds, and its command log is not ahead of this node's\n";
  }
  return line + fmt::format(
                    "responds, and its command log is ahead, at entry {}. Run this command on that "
                    "node instead\n",
                    core::raw(witness.applied));
}

}  // namespace

std::vector<core::NodeId> other_voters(const State& state, core::NodeId self) {
  std::vector<core::NodeId> voters;
  for (const auto& [id, node] : state.nodes) {
    if (id != self && node.role == NodeRole::voter) voters.push_back(id);
  }
  return voters;
}

core::Result<void> check_emergency(const State& state, core::NodeId self,
                                   const std::vector<Witness>& witnesses) {
  if (!state.nodes.contains(self)) {
    return core::fail(
        core::Errc::not_found,
        fmt::format("node {} is no longer a cluster member; run this command on a member",
                    core::raw(self)));
  }
  const std::size_t answering = count_answering(state, self, witnesses);
  const std::size_t voters = count_voters(state, self);
  if (2 * answering <= voters) return {};
  return core::fail(
      core::Errc::conflict,
      fmt::format(
          "no recovery is needed: {} of {} voters are reachable, including this node, which is a "
          "majority. Start this node's daemon, and remove lost nodes with `clouduler node rm`",
          answering, voters));
}

core::Result<void> check_loss(const std::vector<Witness>& witnesses) {
  for (const Witness& witness : witnesses) {
    if (!witness.answers || witness.applied == core::Index{}) continue;
    return core::fail(core::Errc::conflict,
                      fmt::format("this node has lost its command log, but node {} has it up to "
                                  "entry {}. Run this command on that node or, if the cluster is "
                                  "working, rejoin this node with an empty data_dir",
                                  core::raw(witness.node), core::raw(witness.applied)));
  }
  return {};
}

std::string describe_loss(const State& state, core::NodeId self,
                          const std::vector<Witness>& witnesses) {
  std::string text =
      fmt::format("This node, {}, has lost its copy of the cluster's command log{}\n",
                  state.nodes.at(self).name, witnesses.empty() ? "." : ":");
  for (const Witness& witness : witnesses) {
    text += fmt::format("  node {} {}\n", core::raw(witness.node),
                        witness.answers ? "responds, but has no command log either"
                                        : "does not respond: " + witness.problem);
  }
  text +=
      "If another node still has its data_dir, run this command on that node instead.\n"
      "A forced quorum recovery makes this node the only voter of an empty cluster:\n"
      "- All stacks, configs, secrets and settings are lost. `clouduler restore` recovers them "
      "from a backup.\n"
      "- Containers on this node stop when its daemon starts. Containers on other nodes stop when "
      "those nodes learn of the recovery.\n"
      "- All other nodes must rejoin with `clouduler join` and a new join token.\n";
  return text + line_about_drives(state);
}

std::string describe_emergency(const State& state, core::NodeId self,
                               const std::vector<Witness>& witnesses, bool can_sign) {
  const NodeRow& node = state.nodes.at(self);
  const std::size_t answering = count_answering(state, self, witnesses);
  std::string text =
      fmt::format("Cluster {} has {} voters, of which {} {} reachable{}:\n", state.cluster.label,
                  count_voters(state, self), answering, answering == 1 ? "is" : "are",
                  is_voter(state, self) ? ", including this node" : "");
  for (const Witness& witness : witnesses) text += line_of(state, witness);
  text += fmt::format(
      "This node, {}, has the command log up to entry {}: {} nodes, {} stacks, {} instances.\n"
      "A forced quorum recovery makes this node the only voter, and the cluster continues from "
      "that entry:\n"
      "- Changes that other nodes committed after that entry are lost.\n",
      node.name, core::raw(state.applied), state.nodes.size(), state.stacks.size(),
      state.instances.size());
  const std::string voters = names_of(state, self, NodeRole::voter);
  const std::string learners = names_of(state, self, NodeRole::learner);
  if (!voters.empty()) {
    text += fmt::format(
        "- {}: must rejoin with `clouduler join` and a new join token. A node stops its containers "
        "when it learns of the recovery.\n",
        voters);
  }
  if (!learners.empty() && can_sign) {
    text += fmt::format("- {}: will rejoin automatically.\n", learners);
  } else if (!learners.empty()) {
    text += fmt::format("- {}: must also rejoin with `clouduler join` and a new join token.\n",
                        learners);
  }
  if (!can_sign) {
    text += fmt::format(
        "- This node was never a voter and does not have the cluster's CA key, so it creates a new "
        "CA{}.\n",
        state.recovery.public_key.empty() ? ""
                                          : "; pass --recovery-key-file to keep the existing CA");
  }
  return text + line_about_drives(state);
}

}  // namespace container
