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
      "- Services that write to a replicated drive start after {}, when nobody else "
      "can be writing there.\n",
      core::duration_text(static_cast<std::uint64_t>(hold.count()) * 1000));
}

std::string line_of(const State& state, const Witness& witness) {
  const NodeRow& node = state.nodes.at(witness.node);
  std::string line = fmt::format("  {} at {} ", node.name, node.facts.address);
  if (!witness.answers) return line + fmt::format("does not answer: {}\n", witness.problem);
  if (witness.applied <= state.applied) return line + "answers, and has no more of the log\n";
  return line + fmt::format(
                    "answers, and has the log up to entry {}: that is more. Rather run this "
                    "command there\n",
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
        fmt::format("node {} is not in the cluster's roster any more: run this on one "
                    "that is",
                    core::raw(self)));
  }
  const std::size_t answering = count_answering(state, self, witnesses);
  const std::size_t voters = count_voters(state, self);
  if (2 * answering <= voters) return {};
  return core::fail(
      core::Errc::conflict,
      fmt::format(
          "{} of {} voters are there, this node included, which is a majority: the cluster "
          "can decide by itself. Start the daemon of this node; `clouduler node rm` removes "
          "those that are gone",
          answering, voters));
}

core::Result<void> check_loss(const std::vector<Witness>& witnesses) {
  for (const Witness& witness : witnesses) {
    if (!witness.answers || witness.applied == core::Index{}) continue;
    return core::fail(
        core::Errc::conflict,
        fmt::format("this node has nothing of the cluster's log any more, and node {} "
                    "has it up to entry {}: run this there, or, if the cluster works, "
                    "have this node join it again with an empty data_dir",
                    core::raw(witness.node), core::raw(witness.applied)));
  }
  return {};
}

std::string describe_loss(const State& state, core::NodeId self,
                          const std::vector<Witness>& witnesses) {
  std::string text = fmt::format("This node, {}, has nothing of its cluster's log any more{}\n",
                                 state.nodes.at(self).name, witnesses.empty() ? "." : ":");
  for (const Witness& witness : witnesses) {
    text += fmt::format("  node {} {}\n", core::raw(witness.node),
                        witness.answers ? "answers, and has nothing either"
                                        : "does not answer: " + witness.problem);
  }
  text +=
      "If another one has its data_dir, rather run this there.\n"
      "An emergency makes this node the only voter of an empty cluster:\n"
      "- All stacks, configs, secrets and settings are lost. `clouduler restore` brings them back "
      "from a backup.\n"
      "- What still runs here stops when the daemon starts, and elsewhere as soon as it hears of "
      "this "
      "cluster.\n"
      "- All other nodes have to join again: clouduler join, with another token.\n";
  return text + line_about_drives(state);
}

std::string describe_emergency(const State& state, core::NodeId self,
                               const std::vector<Witness>& witnesses, bool can_sign) {
  const NodeRow& node = state.nodes.at(self);
  const std::size_t answering = count_answering(state, self, witnesses);
  std::string text =
      fmt::format("Cluster {} has {} voters, of which {} {} there{}:\n", state.cluster.label,
                  count_voters(state, self), answering, answering == 1 ? "is" : "are",
                  is_voter(state, self) ? ", this node included" : "");
  for (const Witness& witness : witnesses) text += line_of(state, witness);
  text += fmt::format(
      "This node, {}, has the log up to entry {}: {} nodes, {} stacks, {} instances.\n"
      "An emergency makes it the only voter, and the cluster goes on from there:\n"
      "- What the others decided after that entry is lost.\n",
      node.name, core::raw(state.applied), state.nodes.size(), state.stacks.size(),
      state.instances.size());
  const std::string voters = names_of(state, self, NodeRole::voter);
  const std::string learners = names_of(state, self, NodeRole::learner);
  if (!voters.empty()) {
    text += fmt::format(
        "- {}: whatever still runs there stops as soon as it hears of this one. To "
        "take part again: clouduler join, with another token.\n",
        voters);
  }
  if (!learners.empty() && can_sign) {
    text += fmt::format("- {}: back by {}.\n", learners,
                        learners.find(' ') == std::string::npos ? "itself" : "themselves");
  } else if (!learners.empty()) {
    text += fmt::format("- {}: the same.\n", learners);
  }
  if (!can_sign) {
    text += fmt::format(
        "- The cluster's authority is lost: this node never voted, so it has not that key, and "
        "makes its own one{}.\n",
        state.recovery.public_key.empty() ? "" : "; --recovery-key-file would keep it");
  }
  return text + line_about_drives(state);
}

}  // namespace container
