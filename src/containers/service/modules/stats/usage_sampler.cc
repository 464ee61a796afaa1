#include "containers/service/modules/stats/usage_sampler.h"

#include <algorithm>
#include <chrono>
#include <cmath>
#include <utility>

#include "base/ports/concurrency.h"

namespace drivers {

using ports::Task;

namespace {

// Docker 20.10 responds to all waiting requests once per second, so they must overlap.
constexpr std::size_t kMaxUsageRequests = 64;
// A measurement is reused for this long, which limits the load that clients can cause.
constexpr core::Time kUsageReuse = std::chrono::seconds(1);
// An older measurement is not reported, and is not the start of an interval for the CPU use.
constexpr core::Time kUsageExpiry = std::chrono::seconds(15);
constexpr core::Time kMinCpuInterval = std::chrono::milliseconds(500);

std::optional<std::uint64_t> millicores_between(const ports::ContainerUsage& before,
                                                const ports::ContainerUsage& after) {
  if (after.measured_ns <= before.measured_ns || after.cpu_ns < before.cpu_ns) return std::nullopt;
  const double cores = static_cast<double>(after.cpu_ns - before.cpu_ns) /
                       static_cast<double>(after.measured_ns - before.measured_ns);
  return static_cast<std::uint64_t>(std::llround(cores * 1000));
}

}  // namespace

UsageSampler::UsageSampler(const ModuleContext& context, ports::ContainerStats& stats)
    : context_(context), stats_(stats), changed_(context.logic) {}

bool UsageSampler::is_within(std::optional<core::Time> moment, core::Time age) const {
  return moment && context_.timers.now() - *moment <= age;
}

const UsageSampler::Measurement* UsageSampler::find(const std::string& container_id) const {
  const auto found = last_.measured.find(container_id);
  const bool is_valid = found != last_.measured.end() && is_within(last_.ended_at, kUsageExpiry);
  return is_valid ? &found->second : nullptr;
}

std::string UsageSampler::problem() const {
  return is_within(last_.ended_at, kUsageExpiry) ? last_.problem : "Docker did not respond in time";
}

Task<void> UsageSampler::refresh(core::Time timeout) {
  if (is_within(last_.ended_at, kUsageReuse)) co_return;
  co_await await_round(context_.timers.now() + timeout);
}

Task<void> UsageSampler::refresh_with_cpu(core::Time timeout) {
  const core::Time deadline = context_.timers.now() + timeout;
  co_await refresh(timeout);
  const bool has_cpu = std::ranges::all_of(
      last_.measured, [](const auto& entry) { return entry.second.millicores.has_value(); });
  if (last_.measured.empty() || (has_cpu && is_within(last_.previous_at, kUsageExpiry))) co_return;
  co_await context_.timers.sleep_until(context_.timers.now() + kMinCpuInterval);
  co_await await_round(deadline);
}

Task<void> UsageSampler::await_round(core::Time deadline) {
  is_wanted_ = true;
  changed_.notify_all();
  const std::optional<core::Time> before = last_.ended_at;
  while (is_wanted_ && last_.ended_at == before && context_.timers.now() < deadline) {
    co_await ports::first_of(changed_.wait(), context_.timers.sleep_until(deadline));
  }
}

Task<void> UsageSampler::run() {
  for (;;) {
    while (!is_wanted_) co_await changed_.wait();
    const auto round = std::make_shared<Round>();
    for (const container::Found& found : context_.containers()) {
      if (found.may_run()) round->waiting.push_back(found.id);
    }
    const std::size_t workers = std::min(round->waiting.size(), kMaxUsageRequests);
    round->workers = workers;
    for (std::size_t worker = 0; worker < workers; ++worker) {
      ports::spawn(context_.logic, measure_waiting(round));
    }
    while (round->workers > 0) co_await changed_.wait();
    round->previous_at = last_.ended_at;
    round->ended_at = context_.timers.now();
    last_ = std::move(*round);
    is_wanted_ = false;
    changed_.notify_all();
  }
}

Task<void> UsageSampler::measure_waiting(std::shared_ptr<Round> round) {
  while (!round->waiting.empty()) {
    const std::string id = round->waiting.back();
    round->waiting.pop_back();
    const auto usage = co_await stats_.usage(id);
    if (!usage) {
      const bool still_runs = std::ranges::any_of(context_.containers(), [&id](const auto& found) {
        return found.id == id && found.may_run();
      });
      if (still_runs) round->problem = usage.error().context;
      continue;
    }
    Measurement& measurement = round->measured[id];
    measurement.usage = *usage;
    if (const auto before = last_.measured.find(id); before != last_.measured.end()) {
      measurement.millicores = millicores_between(before->second.usage, *usage);
    }
  }
  round->workers -= 1;
  changed_.notify_all();
}

}  // namespace drivers
