#include <gtest/gtest.h>

#include <algorithm>
#include <array>
#include <map>

#include "containers/model/apply/apply.h"
#include "containers/model/apply/check_state.h"
#include "containers/model/apply/generation.h"
#include "containers/model/apply/machine.h"
#include "containers/model/state/features.h"
#include "tests/containers/model/state/random_commands.h"

namespace container {
namespace {

using cmdlog::Outcome;
using cmdlog::Verdict;

constexpr std::uint64_t kSeeds = 40;
constexpr int kCommands = 1'000;

/// Who may be writing where, told from the commands and their outcomes alone: from a placement to
/// whatever says that the run has ended.
class Writers {
 public:
  /// `before` is the state that the command met.
  void see(const State& before, const Command& command, const Outcome& outcome) {
    if (outcome.verdict != Verdict::applied) return;
    if (const auto* placed = std::get_if<PlaceInstance>(&command)) {
      const ServiceSpec& spec = *find_spec(before, placed->instance);
      const auto& drives = before.nodes.at(placed->node).facts.drives;
      runs_[Run{placed->instance, outcome.value}] = {placed->node, write_claims_of(spec, drives)};
    } else if (const auto* confirmed = std::get_if<ConfirmStopped>(&command)) {
      runs_.erase(confirmed->run);
    } else if (const auto* given_up = std::get_if<GiveUpRun>(&command)) {
      runs_.erase(given_up->run);
    } else if (const auto* down = std::get_if<ConfirmDown>(&command)) {
      std::erase_if(runs_, [down](const auto& run) { return run.second.node == down->node; });
    } else if (const auto* fenced = std::get_if<CompleteFence>(&command)) {
      for (auto& [run, place] : runs_) {
        if (place.node != fenced->node) continue;
        std::erase_if(place.claims,
                      [&](const Claim& claim) { return claim.drive == fenced->drive; });
      }
    }
  }

  /// Two that exclude each other; empty: there are none.
  std::string clash() const {
    for (auto one = runs_.begin(); one != runs_.end(); ++one) {
      for (auto other = std::next(one); other != runs_.end(); ++other) {
        for (const Claim& left : one->second.claims) {
          for (const Claim& right : other->second.claims) {
            if (excludes(left, right)) {
              return text_of(one->first.instance) + " and " + text_of(other->first.instance);
            }
          }
        }
      }
    }
    return "";
  }

 private:
  struct Place {
    core::NodeId node{};
    std::vector<Claim> claims;
  };
  std::map<Run, Place> runs_;
};

bool is_below_level_7(const State& state) {
  return !state.cluster.supports(feature::kOperations);
}

/// Whether a snapshot would have a field that releases before level 7 cannot read.
bool has_level_7_fields(const State& state) {
  const auto of_stack = [](const auto& entry) {
    const StackRow& row = entry.second;
    return row.cause != DeployCause() || !row.history.empty() || !row.updates.empty();
  };
  const auto of_instance = [](const auto& entry) {
    return entry.second.matched != core::Index{} || entry.second.placed_ms != 0;
  };
  const auto of_leaving = [](const auto& entry) {
    return entry.second.is_serving || entry.second.overlaps || entry.second.stop_delay_ms != 0;
  };
  return std::ranges::any_of(state.stacks, of_stack) ||
         std::ranges::any_of(state.instances, of_instance) ||
         std::ranges::any_of(state.leaving, of_leaving) || !state.logins.empty();
}

/// Q28, Q40, Q27: whatever is said in whatever order, no two runs that exclude each other may both
/// be running. Every kind of command has to apply now and then, or this would show nothing.
TEST(ContainerHistoryTest, NoHistoryEverAllowsTwoWriters) {
  std::array<std::uint64_t, std::variant_size_v<Command>> applied{};
  for (std::uint64_t seed = 1; seed <= kSeeds; ++seed) {
    SCOPED_TRACE(seed);
    core::Random random(seed);
    State state;
    Writers writers;
    for (int i = 0; i < kCommands; ++i) {
      if (i == kCommands / 2 && random.chance(30) && !state.nodes.empty()) {
        state = begin_generation(state, {.survivor = state.nodes.begin()->first});
        ASSERT_EQ(check_state(state), "") << "after an emergency";
      }
      const Command command = tests::random_command(random, state);
      const State before = state;
      const Outcome outcome = apply(state, command);
      if (outcome.verdict == Verdict::applied) ++applied[command.index()];
      const bool is_kept = outcome.verdict == Verdict::applied || state == before;
      ASSERT_TRUE(is_kept) << "refused, and left a trace: " << command.index();
      state.applied = next(state.applied);
      writers.see(before, command, outcome);
      ASSERT_EQ(check_state(state), "") << "after " << i << ", of kind " << command.index();
      ASSERT_FALSE(is_below_level_7(state) && has_level_7_fields(state)) << "after " << i;
      ASSERT_EQ(writers.clash(), "") << "after " << i << ", of kind " << command.index();
    }
  }
  for (std::size_t kind = 0; kind < applied.size(); ++kind) {
    EXPECT_GT(applied[kind], 0u) << "no command of kind " << kind << " ever applied";
  }
}

/// A proposer whose answer was lost says it again.
TEST(ContainerHistoryTest, ACommandThatComesTwiceIsAppliedOnce) {
  for (std::uint64_t seed = 1; seed <= kSeeds / 4; ++seed) {
    core::Random random(seed);
    State state;
    for (int i = 0; i < kCommands; ++i) {
      const Command command = tests::random_command(random, state);
      const bool has_applied = apply(state, command).verdict == Verdict::applied;
      state.applied = next(state.applied);
      if (!has_applied) continue;
      ASSERT_NE(apply(state, command).verdict, Verdict::applied)
          << "seed " << seed << ", after " << i << ", kind " << command.index();
      state.applied = next(state.applied);
    }
  }
}

TEST(ContainerHistoryTest, ASnapshotIsTheStateThatItWasMadeOf) {
  for (std::uint64_t seed = 1; seed <= kSeeds / 4; ++seed) {
    core::Random random(seed);
    const auto state = std::make_shared<State>();
    for (int i = 0; i < kCommands; ++i) {
      (void)container::apply(*state, tests::random_command(random, *state));
      state->applied = next(state->applied);
    }
    SnapshotWriter writer(state, 200);
    while (!writer.step(3)) {
    }
    const auto read = decode_snapshot(std::move(writer).finish());
    ASSERT_TRUE(read) << read.error().context;
    EXPECT_EQ(*read, *state);
  }
}

}  // namespace
}  // namespace container
