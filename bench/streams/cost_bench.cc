// Counts the S3 requests of three stream nodes, in simulated time.

#include <benchmark/benchmark.h>

#include <chrono>

#include "tests/streams/sim/scale/steady_load.h"

namespace {

using std::chrono::hours;
using std::chrono::minutes;

// Amazon's list prices in us-east-1. Deletions are free.
constexpr double kDollarsPerWrite = 5e-6;
constexpr double kDollarsPerRead = 4e-7;
constexpr double kDaysPerMonth = 30;

double dollars_for(const sim::BucketRequests& requests) {
  return static_cast<double>(requests.puts + requests.lists) * kDollarsPerWrite +
         static_cast<double>(requests.gets) * kDollarsPerRead;
}

void bucket_use(benchmark::State& state, sim::SteadyLoad load) {
  sim::BucketUse use;
  while (state.KeepRunning()) use = sim::SteadyCluster().run(load);
  const double runs_per_day = std::chrono::duration<double>(hours(24)) / load.duration;
  const auto daily = [&](std::uint64_t count) { return static_cast<double>(count) * runs_per_day; };
  state.counters["wal_writes/day"] = daily(use.wal.puts);
  state.counters["other_requests/day"] = daily(use.requests_without_wal_writes());
  state.counters["other_puts/day"] = daily(use.objects.puts);
  state.counters["gets/day"] = daily(use.objects.gets + use.wal.gets);
  state.counters["wal_dollars/month"] = dollars_for(use.wal) * runs_per_day * kDaysPerMonth;
  state.counters["other_dollars/month"] = dollars_for(use.objects) * runs_per_day * kDaysPerMonth;
  if (use.stored_bytes == 0) return;
  state.counters["stored_bytes/day"] = daily(use.stored_bytes);
  state.counters["objects"] = static_cast<double>(use.stored_objects);
  state.counters["uploaded/stored"] = use.uploads_per_stored_byte();
}

BENCHMARK_CAPTURE(bucket_use, idle, sim::SteadyLoad{.duration = hours(6)})->Iterations(1);
BENCHMARK_CAPTURE(bucket_use, light, sim::SteadyLoad{.duration = hours(24), .appends_per_s = 10})
    ->Iterations(1);
BENCHMARK_CAPTURE(bucket_use, busy, sim::SteadyLoad{minutes(5), 1'000, 1'024, 300})->Iterations(1);

}  // namespace
