#include "containers/model/volumes/plan/adopt_volume.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "containers/model/reconcile/labels.h"
#include "containers/model/volumes/volume_placement.h"

namespace container {
namespace {

std::string places_text(const FoundCopies& copies) {
  Words places;
  for (const FoundCopy& copy : copies) {
    places.push_back(location_text(copy.key, copy.storage));
    const auto user = std::ranges::find_if(copy.state.users, &StorageUser::is_running);
    if (user != copy.state.users.end()) places.back() += " (used by container " + user->name + ")";
  }
  return fmt::format("{}", fmt::join(places, " and "));
}

/// The copies with data that have no row. A node may have been down when the volume was created.
FoundCopies unrecorded_copies(const VolumeDraft& volume) {
  FoundCopies found = volume.found_copies();
  std::erase_if(found, [&volume](const FoundCopy& copy) {
    const auto row = volume.state.volumes.rows.find(copy.key);
    return copy.state.is_empty ||
           (row != volume.state.volumes.rows.end() && row->second.storage == copy.storage);
  });
  return found;
}

/// Retires the recorded data in favor of the copies that the user has named.
void switch_to_unrecorded(VolumeDraft& volume) {
  FoundCopies found = unrecorded_copies(volume);
  std::erase_if(found,
                [&volume](const auto& one) { return !volume.adoption->contains(one.place()); });
  if (found.empty()) {
    return volume.refuse(fmt::format(
        "is on {}, and {} has reported no other data of it; to relocate it, run "
        "`clouduler volume move`",
        location_text(volume.rows.front().first, volume.storage), *volume.adoption->begin()));
  }
  for (const auto& [key, row] : volume.rows) {
    volume.changes.put.erase(key);
    if (volume.may_have_data(key, row) && volume.may_retire(key, row))
      volume.changes.retired.push_back(key);
  }
  adopt_copies(volume, std::move(found));
}

/// Whether the instances leave a choice between the copies.
bool are_copies_ambiguous(const VolumeDraft& volume, const FoundCopies& found) {
  const auto differs = [&](const FoundCopy& one) { return one.storage != found.front().storage; };
  if (std::ranges::any_of(found, differs)) return true;
  if (volume.wanted.with_driver != nullptr) return found.size() > 1;
  return std::ranges::any_of(volume.wanted.services, [&](const std::string& name) {
    const ServiceSpec& service = volume.whole.request.spec.services.at(name);
    const auto usable = std::ranges::count_if(found, [&](const FoundCopy& one) {
      return allows_node(volume.state, service, one.key.node);
    });
    return !service.is_global && usable > std::max<std::ptrdiff_t>(service.replicas, 1);
  });
}

std::string doubt_text(const VolumeDraft& volume, const FoundCopies& found) {
  const FoundCopy& copy = *std::ranges::find_if(
      found, [&volume](const FoundCopy& one) { return !volume.is_ours(one); });
  if (!copy.storage.drive.empty()) return "that is not where this deploy would create it";
  const std::string project = project_of_volume(copy.state.labels);
  return project.empty() ? "no label there names this stack"
                         : fmt::format("its labels name the project {}", project);
}

/// Gives each service's replicas the copies that it may use, in order. Requires their `put`.
void assign_found_copies(VolumeDraft& volume, const std::vector<VolumeKey>& keys) {
  for (const std::string& name : volume.wanted.services) {
    const ServiceSpec& service = volume.whole.request.spec.services.at(name);
    std::uint64_t slot = 0;
    for (const VolumeKey& key : keys) {
      if (!allows_node(volume.state, service, key.node)) continue;
      volume.changes.put.at(key).users.push_back(
          {volume.stack, name, service.is_global ? 0 : ++slot});
    }
  }
}

}  // namespace

bool is_allowed_copy(const VolumeDraft& volume, const FoundCopy& copy) {
  return std::ranges::any_of(volume.wanted.services, [&](const std::string& service) {
    return allows_node(volume.state, volume.whole.request.spec.services.at(service), copy.key.node);
  });
}

void adopt_copies(VolumeDraft& volume, FoundCopies found) {
  if (std::ranges::any_of(
          found, [&volume](const FoundCopy& one) { return is_allowed_copy(volume, one); })) {
    std::erase_if(found, [&volume](const FoundCopy& one) { return !is_allowed_copy(volume, one); });
  }
  if (are_copies_ambiguous(volume, found)) {
    Words options;
    for (const FoundCopy& copy : found) options.push_back(volume.wanted.name + "=" + copy.place());
    return volume.refuse(
        fmt::format("has different copies on {}. Pass --adopt-volume {} to use that copy, or {}",
                    places_text(found), fmt::join(options, " or "), volume.new_choice()));
  }
  const auto is_trusted = [&volume](const FoundCopy& one) { return volume.is_ours(one); };
  if (!volume.adoption && !std::ranges::all_of(found, is_trusted)) {
    return volume.refuse(fmt::format(
        "has data on {}, but {}. Pass --adopt-volume {} to use that data, "
        "or {}",
        places_text(found), doubt_text(volume, found), volume.wanted.name, volume.new_choice()));
  }
  volume.storage = found.front().storage;
  VolumeRow row = volume.rows.empty() ? VolumeRow{.kind = volume.wanted.kind, .stack = volume.stack}
                                      : volume.rows.front().second;
  row.phase = VolumePhase::present;
  row.storage = volume.storage;
  row.is_labelled = false;
  if (!volume.wanted.is_of_instance()) row.users.clear();
  std::vector<VolumeKey> keys;
  for (const FoundCopy& copy : found) {
    keys.push_back(copy.key);
    volume.changes.put[copy.key] = row;
  }
  for (const auto& [key, old] : volume.rows) {
    const bool is_retired = std::ranges::count(volume.changes.retired, key) > 0;
    if (!volume.changes.put.contains(key) && !is_retired) volume.changes.dropped.push_back(key);
  }
  if (!volume.wanted.is_of_instance()) assign_found_copies(volume, keys);
  volume.whole.adopted.insert(volume.wanted.name);
  volume.pass_over_others();
}

void adopt_named_places(VolumeDraft& volume) {
  std::vector<VolumeKey> chosen;
  for (const auto& [key, row] : volume.rows) {
    const bool is_named = volume.adoption->contains(FoundCopy{key, row.storage, {}}.place());
    if (is_named) chosen.push_back(key);
  }
  if (chosen.empty()) {
    if (volume.wanted.is_of_instance()) return;  // The place is a service.
    return switch_to_unrecorded(volume);
  }
  for (const auto& [key, row] : volume.rows) {
    std::erase_if(volume.changes.put.try_emplace(key, row).first->second.users,
                  [&volume](const InstanceKey& user) { return user.stack == volume.stack; });
  }
  assign_found_copies(volume, chosen);
}

void warn_of_unrecorded(VolumeDraft& volume) {
  if (volume.wanted.is_of_instance() || volume.wanted.kind == VolumeKind::drive_path) return;
  for (const FoundCopy& copy : unrecorded_copies(volume)) {
    // A plugin can list one volume on every node.
    if (volume.wanted.with_driver != nullptr && copy.state.has_driver) continue;
    volume.whole.plan.warnings.push_back(fmt::format(
        "warning: {0} has other data of volume {1}, which the stack does not use; to use it "
        "instead, and keep the present data as a retired copy, pass --adopt-volume {1}={2}",
        location_text(copy.key, copy.storage), volume.wanted.name, copy.place()));
  }
}

}  // namespace container
