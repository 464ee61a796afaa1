#include "containers/service/modules/volume_backups/quota_keeper.h"

#include <fmt/format.h>

#include <utility>

#include "containers/model/volume_backups/quotas.h"

namespace drivers {
namespace {

constexpr core::Time kQuotaCheckInterval = std::chrono::seconds(60);
/// The first container of a new volume may still replace its directory with a seeded one.
constexpr core::Time kQuotaRecheckPause = std::chrono::seconds(5);

}  // namespace

ports::Task<void> QuotaKeeper::run() {
  JobContext& jobs = context_.jobs;
  for (;;) {
    const container::StatePtr view = context_.view();
    const std::string self = jobs.self();
    const auto is_kept = [&view, &self](const std::string& name) {
      const auto policy = view->volumes.policies.find(name);
      return policy != view->volumes.policies.end() && policy->second.quota_bytes &&
             !self.empty() && quota_keeper_of(*view, name) == self;
    };
    std::erase_if(kept_, [&is_kept](const auto& entry) { return !is_kept(entry.first); });
    for (const auto& policy : view->volumes.policies) {
      // An outdated view would revert a newer quota.
      if (view != context_.view() || !jobs.service.status().has_quorum) break;
      if (is_kept(policy.first)) co_await keep(view, policy.first);
    }
    if (view->volumes.policies.empty()) {
      co_await jobs.service.changed(view->applied);
    } else {
      co_await ports::first_of(jobs.service.changed(view->applied),
                               jobs.timers.sleep_until(jobs.timers.now() + kQuotaRecheckPause));
    }
  }
}

ports::Task<void> QuotaKeeper::keep(container::StatePtr view, std::string name) {
  const container::VolumeRow& row = view->volumes.rows.at({name, ""});
  const std::uint64_t quota_bytes = *view->volumes.policies.at(name).quota_bytes;
  Kept& kept = kept_[name];
  const bool is_new = kept.changed != row.changed || kept.quota_bytes != quota_bytes;
  if (!is_new && (context_.jobs.timers.now() < kept.due || (quota_bytes == 0 && kept.used_bytes))) {
    co_return;
  }
  std::string activity = "setting the quota";
  auto work = context_.cephfs.apply_quota(row.storage, quota_bytes);
  const auto used =
      co_await context_.within(kBackupCallTimeout, std::move(activity), std::move(work));
  const std::string problem = used ? "" : used.error().context;
  if (!used && !is_new && problem != kept.problem) {
    context_.jobs.log_warning(
        fmt::format("cannot enforce the quota of volume {}: {}", name, problem));
  }
  kept = {row.changed, quota_bytes,
          context_.jobs.timers.now() + (is_new ? kQuotaRecheckPause : kQuotaCheckInterval),
          used ? std::optional(*used) : std::nullopt, is_new ? "" : problem};
}

std::vector<Sample> QuotaKeeper::samples() const {
  std::vector<Sample> samples;
  for (const auto& [name, kept] : kept_) {
    if (kept.quota_bytes == 0 || !kept.used_bytes) continue;
    samples.push_back(sample_of("clouduler_container_volume_used_bytes",
                                "Size of the files in a volume that has a quota",
                                Sample::Kind::gauge, static_cast<double>(*kept.used_bytes)));
    samples.back().labels = {{"volume", name}};
  }
  return samples;
}

}  // namespace drivers
