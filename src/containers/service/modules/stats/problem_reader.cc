#include "containers/service/modules/stats/problem_reader.h"

#include <algorithm>
#include <chrono>
#include <vector>

namespace drivers {
namespace {

constexpr core::Time kProblemReadInterval = std::chrono::seconds(3);

}  // namespace

ports::Task<void> ProblemReader::run() {
  for (;;) {
    co_await context_.timers.sleep_until(context_.timers.now() + kProblemReadInterval);
    const container::StatePtr view = context_.service.view();
    std::vector<container::Found> reporters;
    for (const container::Found& found : context_.containers()) {
      if (found.may_run() && is_reporter(*view, found.run.instance)) reporters.push_back(found);
    }
    std::erase_if(reports_, [&reporters](const auto& entry) {
      return std::ranges::count(reporters, entry.first, &container::Found::run) == 0;
    });
    for (const container::Found& found : reporters) {
      const auto health = co_await stats_.health(found.id);
      if (!health || health->checks.empty()) continue;  // The previous report becomes stale.
      const ports::HealthReport::Check& check = health->checks.back();
      container::update_report(reports_[found.run], check.output, check.started_ns / 1'000'000);
    }
  }
}

cluster::Problems ProblemReader::problems() const {
  return reported_problems(*context_.service.view(), context_.service.status().self, reports_,
                           context_.timers.wall_now());
}

}  // namespace drivers
