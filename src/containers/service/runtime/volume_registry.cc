#include "containers/service/runtime/volume_registry.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <utility>

#include "base/ports/concurrency.h"
#include "containers/model/reconcile/labels.h"
#include "containers/model/volumes/volume_table.h"

namespace drivers {

using container::InstanceVolume;
using container::VolumeRecord;
using core::Result;
using ports::Task;

namespace {

// An operator may remove a volume with `docker volume rm`.
constexpr core::Time kRefreshInterval = std::chrono::seconds(30);
// Also collects the changes of one deploy into few updates of the node's facts.
constexpr core::Time kRefreshPause = std::chrono::milliseconds(200);
constexpr core::Time kRetryPause = std::chrono::seconds(2);

}  // namespace

Task<Result<std::vector<VolumeRecord>>> VolumeRegistry::load() {
  CO_TRY(const auto volumes,
         co_await ports_.engine.volumes(container::kClusterLabel, core::text_of(cluster_)));
  std::vector<VolumeRecord> records;
  for (const auto& volume : volumes) {
    auto record = container::parse_record(volume.first, volume.second);
    if (!record || container::is_retired_name(volume.first)) continue;
    if (record->is_pointer) {
      CO_TRY(const bool has_data, co_await ports_.engine.has_volume(record->volume.name));
      if (!has_data) continue;
    }
    records.push_back(std::move(*record));
  }
  co_return records;
}

Task<Result<void>> VolumeRegistry::store(VolumeRecord record) {
  ports::VolumeConfig config{
      .name = record.is_pointer ? record_name(cluster_, record) : record.volume.name,
      .labels = record_labels(cluster_, record)};
  auto stored = co_await ports_.engine.ensure_volume(std::move(config));
  is_stale_ = true;
  changed_.notify_all();
  co_return stored;
}

Task<Result<container::Texts>> VolumeRegistry::provide(container::Run run, std::uint64_t arrived,
                                                       container::Words targets,
                                                       container::Texts recorded) {
  container::Texts names;
  if (targets.empty()) co_return names;
  CO_TRY(const std::vector<VolumeRecord> records, co_await load());
  for (const std::string& target : targets) {
    if (recorded.contains(target)) {
      const std::string& name = names[target] = recorded.at(target);
      CO_TRY(const bool exists, co_await ports_.engine.has_volume(name));
      if (exists) continue;
    } else if (const VolumeRecord* known = find_record(records, run.instance, arrived, target)) {
      names[target] = known->volume.name;
      continue;
    }
    VolumeRecord record = new_volume_record(cluster_, run, arrived, target);
    if (recorded.contains(target)) record.volume.name = recorded.at(target);
    CO_TRY_VOID(co_await store(record));
    names[target] = record.volume.name;
    log_(fmt::format("{}: created the volume {} for {}; its data stays on this node",
                     text_of(run.instance), record.volume.name, target));
  }
  mounted_.erase(run.instance);  // Describes the previous container.
  co_return names;
}

void VolumeRegistry::observe(const std::vector<ports::ContainerSeen>& containers) {
  std::map<std::string, std::vector<VolumeRecord>> to_adopt;
  for (const ports::ContainerSeen& seen : containers) {
    if (seen.volumes.empty() && records_.empty()) continue;
    const container::Run run = container::from_labels(seen.labels).run;
    std::set<std::string> names;
    for (const auto& [target, name] : seen.volumes) {
      names.insert(name);
      if (container::is_anonymous_volume(name)) {
        to_adopt[seen.id].push_back(pointer_record(run, target, name));
      }
    }
    // A container that was only created may be the one that seeds a drive.
    if (seen.state != ports::ContainerSeen::State::created) mounted_[run.instance] = names;
  }
  for (auto& [id, records] : to_adopt) {
    if (const auto known = to_adopt_.find(id); known != to_adopt_.end()) {
      records = std::move(known->second);
    } else {
      is_stale_ = true;
      changed_.notify_all();
    }
  }
  to_adopt_ = std::move(to_adopt);
}

Task<Result<void>> VolumeRegistry::adopt(std::string container_id) {
  const auto found = to_adopt_.find(container_id);
  if (found == to_adopt_.end()) co_return Result<void>();
  const std::vector<VolumeRecord> records = found->second;
  for (const VolumeRecord& record : records) CO_TRY_VOID(co_await store(record));
  if (const auto still = to_adopt_.find(container_id); still != to_adopt_.end()) {
    still->second.clear();
  }
  co_return Result<void>();
}

Task<bool> VolumeRegistry::refresh() {
  std::vector<std::string> ids;
  ids.reserve(to_adopt_.size());
  for (const auto& entry : to_adopt_) ids.push_back(entry.first);
  for (const std::string& id : ids) {
    const auto adopted = co_await adopt(id);
    if (!adopted) co_return false;
  }
  is_stale_ = false;
  auto records = co_await load();
  if (records) records_ = std::move(*records);
  co_return records.has_value();
}

Task<void> VolumeRegistry::run() {
  for (;;) {
    const bool is_fresh = co_await refresh();
    const core::Time now = ports_.timers.now();
    co_await ports_.timers.sleep_until(now + (is_fresh ? kRefreshPause : kRetryPause));
    if (is_fresh && !is_stale_) {
      co_await ports::first_of(changed_.wait(), ports_.timers.sleep_until(now + kRefreshInterval));
    }
  }
}

std::vector<InstanceVolume> VolumeRegistry::report(const container::State& view,
                                                   core::NodeId self) const {
  std::vector<InstanceVolume> volumes;
  for (const VolumeRecord& record : records_) {
    InstanceVolume& volume = volumes.emplace_back(record.volume);
    const auto mounted = mounted_.find(volume.instance);
    volume.is_detached = mounted != mounted_.end() && !mounted->second.contains(volume.name);
  }
  if (volumes.size() > container::kMaxReportedVolumes) {
    std::stable_partition(volumes.begin(), volumes.end(), [&](const InstanceVolume& volume) {
      return !is_in_use(view, self, volume);
    });
    volumes.resize(container::kMaxReportedVolumes);
  }
  return volumes;
}

}  // namespace drivers
