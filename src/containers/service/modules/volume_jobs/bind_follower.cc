#include "containers/service/modules/volume_jobs/bind_follower.h"

#include <fmt/format.h>

#include <utility>
#include <vector>

#include "containers/model/volumes/binds/follow_source.h"
#include "containers/model/volumes/volume_removal.h"

namespace drivers {

using container::VolumeKey;
using container::VolumeRow;
using core::Errc;
using core::Result;
using ports::Task;

namespace {

constexpr core::Time kFollowRetryPause = std::chrono::seconds(1);

bool is_never_obsolete(const container::State& /*state*/) {
  return false;
}

}  // namespace

void BindFollower::start_tasks(const container::State& view) {
  const std::string self = context_.self();
  if (self.empty()) return;
  for (container::VolumeJob& job : plan_follow_jobs(view, self)) {
    const std::string task = "follow " + job.transfers.front().volume.name;
    context_.start(task, begin({std::move(job), view.applied}), is_never_obsolete);
  }
  std::erase_if(spared_,
                [&view](const VolumeKey& key) { return !view.volumes.rows.contains(key); });
  for (const VolumeKey& key : surplus_followed_copies(view, self)) {
    if (!spared_.contains(key)) context_.start("prune", prune(key), is_never_obsolete);
  }
}

Task<void> BindFollower::begin(container::BeginVolumeJob command) {
  command.job.token = fmt::format("{:016x}", context_.random.next());
  command.job.changed_ms = context_.timers.wall_now();
  const container::Command proposal = std::move(command);
  const auto outcome = co_await context_.service.propose(proposal);
  if (outcome && outcome->holds()) co_return;
  co_await context_.timers.sleep_until(context_.timers.now() + kFollowRetryPause);
}

Task<Result<bool>> BindFollower::is_unmodified(VolumeKey key, container::StorageState found) {
  const container::StatePtr view = context_.service.view();
  const auto copy = view->volumes.rows.find(key);
  if (copy == view->volumes.rows.end()) co_return core::fail(Errc::conflict, "the job has ended");
  const VolumeRow& row = copy->second;
  if (!found.exists && row.phase == container::VolumePhase::expected) co_return true;
  if (!found.exists) {
    co_return core::fail(Errc::conflict, "its data is gone; to fill it again, pass --new-volume");
  }
  // Docker would keep the emptied volume for such a container, and no node would seed it again.
  const std::string own = core::text_of(view->cluster.identity);
  for (const container::StorageUser& user : found.users) {
    if (user.cluster == own) continue;
    co_return core::fail(Errc::conflict,
                         fmt::format("container {} mounts it; remove that container", user.name));
  }
  CO_TRY(const std::string digest, co_await data_.upload_digest(row.storage));
  co_return has_seed_content(row.seed.digest, found, digest) ||
      has_seed_content(row.seed.wanted, found, digest);
}

Task<void> BindFollower::prune(VolumeKey key) {
  const auto erased = co_await erase_if_unmodified(key);
  if (erased) co_return;
  spared_.insert(key);
  context_.log_warning(
      fmt::format("the old copy {} is kept: {}; delete it with `clouduler volume rm`", key.name,
                  erased.error().context));
}

/// A user may have mounted the old copy since it was compared, so it is compared again.
Task<Result<void>> BindFollower::erase_if_unmodified(VolumeKey key) {
  container::StatePtr view = context_.service.view();
  if (!view->volumes.rows.contains(key)) co_return Result<void>();
  CO_TRY_VOID(check_removal(*view, key, container::Removal::with_data));
  const container::Storage storage = view->volumes.rows.at(key).storage;
  const std::vector<container::Storage> storages(1, storage);
  CO_TRY(const auto states, co_await data_.inspect(storages));
  CO_TRY(const bool is_upload, co_await is_unmodified(key, states.at(0)));
  if (!is_upload || !states.at(0).users.empty()) {
    co_return core::fail(Errc::conflict, "it was modified or is mounted");
  }
  container::ChangeVolumes command{mark_deleting(*view, key), context_.timers.wall_now()};
  CO_TRY(const cmdlog::Outcome marked, co_await context_.service.propose(command));
  if (!marked.holds()) co_return core::fail(Errc::conflict, "it is in use");
  CO_TRY_VOID(co_await context_.copies.erase(storage, std::string()));
  view = context_.service.view();
  command.changes = {.seen = view->applied, .dropped = {key}};
  CO_TRY_VOID(co_await context_.service.propose(command));
  co_return Result<void>();
}

}  // namespace drivers
