#include "tests/base/support/seeds.h"

#include <fmt/format.h>
#include <gtest/gtest.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cerrno>
#include <cstdio>
#include <cstdlib>
#include <fstream>
#include <iomanip>
#include <vector>

#include "base/core/check.h"
#include "tests/base/sim/setting.h"
#include "tests/base/support/scratch.h"

namespace sim {
namespace {

using SeedRun = std::function<void(std::uint64_t, Reached&)>;

std::string repeat_command(std::uint64_t seed) {
  const testing::TestInfo& test = *testing::UnitTest::GetInstance()->current_test_info();
  return fmt::format("to repeat: SIM_SEED={} {} --gtest_filter={}.{}", seed,
                     program_invocation_name, test.test_suite_name(), test.name());
}

bool passes(std::uint64_t seed, Reached& reached, const SeedRun& run) {
  SCOPED_TRACE(repeat_command(seed));
  run(seed, reached);
  return !testing::Test::HasFailure();
}

/// Returns the first seed that fails, or `end`. Neither a crash nor a failed assertion of the child
/// process affects the later seeds.
std::uint64_t run_in_child(std::uint64_t seed, std::uint64_t end, Reached& reached,
                           const SeedRun& run) {
  const tests::Scratch scratch;
  const std::string path = scratch.path("progress");
  std::fflush(nullptr);
  const pid_t child = ::fork();
  CHECK(child >= 0);
  if (child == 0) {
    for (; seed < end; ++seed) {
      std::ofstream(path) << seed;
      if (!passes(seed, reached, run)) std::exit(1);
    }
    std::ofstream out(path);
    out << end - 1;  // The leak checker can still fail the last seed.
    for (const auto& [event, times] : reached) out << ' ' << std::quoted(event) << times;
    out.close();
    std::exit(0);
  }
  int status = 0;
  CHECK(::waitpid(child, &status, 0) == child);
  std::ifstream in(path);
  CHECK(in >> seed);
  for (std::string event; in >> std::quoted(event);) in >> reached[event];
  return status == 0 ? seed + 1 : seed;
}

}  // namespace

SeedRange first_seeds(std::uint64_t count) {
  const std::uint64_t only = setting("SIM_SEED", 0);
  return only > 0 ? SeedRange{only, 1} : SeedRange{setting("SIM_FIRST", 1), count};
}

SeedRange chosen_seeds(std::uint64_t count, std::uint64_t cost) {
  return first_seeds((setting("SIM_SEEDS", count) + cost - 1) / cost);
}

std::uint64_t run_seeds(SeedRange seeds, Reached& reached, const SeedRun& run) {
  const std::uint64_t end = seeds.first + seeds.count;
  // A single seed stays in this process, where a debugger finds it.
  const bool stays_here = seeds.count == 1 || GTEST_FLAG_GET(fail_fast);
  std::vector<std::uint64_t> failed;
  for (std::uint64_t seed = seeds.first; seed < end; ++seed) {
    if (!stays_here) {
      seed = run_in_child(seed, end, reached, run);
      if (seed < end) failed.push_back(seed);
    } else if (!passes(seed, reached, run)) {
      return 0;
    }
  }
  if (!failed.empty()) {
    ADD_FAILURE() << fmt::format("{} of {} seeds failed: {}\n{}", failed.size(), seeds.count,
                                 fmt::join(failed, " "), repeat_command(failed.front()));
    return 0;
  }
  if (setting("SIM_PRINT_REACHED", 0) > 0) {
    for (const auto& [event, times] : reached) fmt::print("{} {}\n", times, event);
  }
  return seeds.count;
}

}  // namespace sim
