#include "containers/service/modules/images/shared_jobs.h"

#include <chrono>
#include <utility>

#include "base/ports/concurrency.h"

namespace drivers {
namespace {

// Longer than the gap between two polls of one caller.
constexpr core::Time kJobResultLifetime = std::chrono::seconds(15);

}  // namespace

ports::Task<core::Result<bool>> SharedJobs::wait(std::string key, Work work, core::Time timeout) {
  const core::Time now = timers_.now();
  std::erase_if(jobs_, [now](const auto& entry) {
    return entry.second->result && now - entry.second->ended_at > kJobResultLifetime;
  });
  if (!jobs_.contains(key)) {
    jobs_[key] = std::make_shared<Job>();
    ports::spawn(executor_, run(jobs_[key], std::move(work)));
  }
  const std::shared_ptr<Job> job = jobs_.at(key);
  while (!job->result) {
    if (timers_.now() >= now + timeout) co_return false;
    co_await ports::first_of(ended_.wait(), timers_.sleep_until(now + timeout));
  }
  if (const auto entry = jobs_.find(key); entry != jobs_.end() && entry->second == job) {
    jobs_.erase(entry);
  }
  CO_TRY_VOID(*job->result);
  co_return true;
}

ports::Task<void> SharedJobs::run(std::shared_ptr<Job> job, Work work) {
  core::Result<void> result = co_await work();
  job->result = std::move(result);
  job->ended_at = timers_.now();
  ended_.notify_all();
}

}  // namespace drivers
