#include "containers/service/modules/volume_jobs/volume_settler.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "base/core/backoff.h"
#include "containers/model/reconcile/labels.h"
#include "containers/model/volume_jobs/job_status.h"
#include "containers/model/volumes/volume_table.h"

namespace drivers {

using container::SettleVolume;
using container::VolumeKey;
using container::VolumePhase;
using container::VolumeRow;
using core::Errc;
using core::Result;
using ports::Task;

namespace {

/// Each retry of a rename adds an entry to the command log.
constexpr core::BackoffOptions kSettleBackoff{.first = std::chrono::milliseconds(100),
                                              .longest = std::chrono::seconds(30)};

/// Whether another copy of the volume takes over the storage of a retiring row.
bool is_replaced_in_place(const container::State& view, const VolumeKey& key,
                          const container::Storage& storage) {
  const std::string name = key.name.substr(0, key.name.size() - retired_suffix(key).size());
  const auto row = view.volumes.rows.find({name, key.node});
  return row != view.volumes.rows.end() && row->second.phase == VolumePhase::staged &&
         row->second.storage == storage;
}

}  // namespace

void VolumeSettler::settle_rows(const container::State& view) {
  std::erase_if(problems_, [&view](const auto& entry) {
    return !view.volumes.rows.contains(entry.first) || !is_ready_to_settle(view, entry.first);
  });
  std::erase_if(cleaned_, [&view](core::Index id) { return !view.volume_jobs.contains(id); });
  for (const auto& entry : view.volumes.rows) {
    const VolumeKey& key = entry.first;
    if (entry.second.phase != VolumePhase::staged && entry.second.phase != VolumePhase::retiring) {
      continue;
    }
    const auto is_obsolete = [key, changed = entry.second.changed,
                              self = context_.self()](const container::State& state) {
      const auto row = state.volumes.rows.find(key);
      return row == state.volumes.rows.end() || row->second.changed != changed || self.empty() ||
             settler_of(state, key) != self;
    };
    if (is_obsolete(view)) continue;
    context_.start("settle " + key.name, settle(key, entry.second), is_obsolete);
  }
}

std::string VolumeSettler::problem(const VolumeKey& key) const {
  const auto found = problems_.find(key);
  return found == problems_.end() ? "" : found->second;
}

Task<void> VolumeSettler::settle(VolumeKey key, VolumeRow row) {
  core::Backoff backoff(kSettleBackoff, context_.timers.now());
  for (std::string logged;;) {
    const auto renamed = co_await rename(key, row);
    if (renamed) co_return;
    const std::string problem =
        fmt::format("cannot rename the data of volume {}: {}", key.name, renamed.error().context);
    problems_[key] = problem;
    // The containers of withdrawn runs are usually removed within a moment.
    if (backoff.has_given_up(context_.timers.now()) && std::exchange(logged, problem) != problem) {
      context_.log_warning(problem);
    }
    co_await context_.timers.sleep_until(context_.timers.now() + backoff.next(context_.random));
  }
}

Task<Result<void>> VolumeSettler::check_unused(container::Storage storage) {
  const std::vector<container::Storage> storages(1, storage);
  CO_TRY(const auto states, co_await data_.inspect(storages));
  const std::string own = core::text_of(context_.service.view()->cluster.identity);
  for (const container::StorageUser& user : states.at(0).users) {
    // Docker refuses to remove a volume while a container refers to it.
    const bool is_being_removed = storage.drive.empty() && user.cluster == own;
    if (!is_being_removed && !(user.is_running && user.is_writer)) continue;
    co_return core::fail(Errc::conflict, fmt::format("container {} still uses it", user.name));
  }
  co_return Result<void>();
}

Task<Result<void>> VolumeSettler::rename(VolumeKey key, VolumeRow row) {
  const bool is_staged = row.phase == VolumePhase::staged;
  if (!is_staged) CO_TRY_VOID(co_await check_unused(row.storage));
  // With an outdated view, as after a restart, this node could retire the volume's new data.
  SettleVolume command{.volume = key, .changed = row.changed, .step = SettleVolume::Step::check};
  CO_TRY(const cmdlog::Outcome checked, co_await context_.service.propose(command));
  if (!checked.holds()) co_return Result<void>();

  const container::StatePtr view = context_.service.view();
  bool has_data = true;
  if (is_staged) {
    const container::Texts labels = container::network_labels(view->cluster.identity, row.stack);
    const auto published = co_await context_.copies.publish(row.storage, row.staging, labels);
    const container::VolumeJob* job = find_job_of(*view, key);
    const bool is_worker = job == nullptr || job->worker == context_.self();
    has_data = published || published.error().code != Errc::not_found || !is_worker;
    if (!published && has_data) co_return published;
  } else {
    const bool is_replaced = is_replaced_in_place(*view, key, row.storage);
    CO_TRY(has_data,
           co_await context_.copies.retire(row.storage, retired_suffix(key), is_replaced));
  }
  if (is_staged && !has_data) {
    context_.log_warning(fmt::format("the staged data of volume {} has disappeared", key.name));
  }
  command.step = has_data ? SettleVolume::Step::renamed : SettleVolume::Step::no_data;
  command.at_ms = context_.timers.wall_now();
  CO_TRY_VOID(co_await context_.service.propose(command));
  co_return Result<void>();
}

void VolumeSettler::clean_up(const container::State& view, core::Index id) {
  const container::VolumeJob& job = view.volume_jobs.at(id);
  const bool stages_data = job.kind == container::VolumeJob::Kind::move || job.fills();
  if (cleaned_.contains(id) || !stages_data) return;
  for (std::size_t i = 0; i < job.transfers.size(); ++i) {
    const auto row = view.volumes.rows.find(destination_of(job.transfers[i]));
    if (row != view.volumes.rows.end() && row->second.staging == job.staging(i)) return;
  }
  const auto is_obsolete = [id](const container::State& state) {
    return !state.volume_jobs.contains(id) ||
           !find_access_problem(state, state.volume_jobs.at(id).worker,
                                state.volume_jobs.at(id).transfers[0].to)
                .empty();
  };
  // All jobs share one key, so that a restarted daemon starts one worker process at a time.
  if (!is_obsolete(view)) context_.start("clean up", erase_staged(id, job), is_obsolete);
}

Task<void> VolumeSettler::erase_staged(core::Index id, container::VolumeJob job) {
  core::Backoff backoff(kSettleBackoff, context_.timers.now());
  for (std::size_t i = 0; i < job.transfers.size();) {
    const auto erased = co_await context_.copies.erase(job.transfers[i].to, job.staging(i));
    if (!erased && !backoff.has_given_up(context_.timers.now())) {
      co_await context_.timers.sleep_until(context_.timers.now() + backoff.next(context_.random));
      continue;
    }
    if (!erased) {
      context_.log_warning(fmt::format("cannot delete the staged data of volume job {}: {}",
                                       core::raw(id), erased.error().context));
    }
    ++i;
  }
  cleaned_.insert(id);
}

}  // namespace drivers
