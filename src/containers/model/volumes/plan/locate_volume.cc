#include "containers/model/volumes/plan/locate_volume.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "containers/model/drives/mounts.h"
#include "containers/model/reconcile/labels.h"
#include "containers/model/volumes/volume_placement.h"

namespace container {
namespace {

/// Storage that a node has, and that no row with data explains.
struct FoundCopy {
  VolumeKey key;
  Storage storage;
  StorageState state;

  /// A container may be about to write the first file.
  bool has_data() const {
    return !state.is_empty || std::ranges::any_of(state.users, &StorageUser::is_running);
  }
  /// As in --adopt-volume NAME=PLACE.
  std::string place() const { return key.node.empty() ? "drive:" + storage.drive : key.node; }
};

using FoundCopies = std::vector<FoundCopy>;

std::string places_text(const FoundCopies& copies) {
  Words places;
  for (const FoundCopy& copy : copies) {
    places.push_back(location_text(copy.key, copy.storage));
    const auto user = std::ranges::find_if(copy.state.users, &StorageUser::is_running);
    if (user != copy.state.users.end()) places.back() += " (used by container " + user->name + ")";
  }
  return fmt::format("{}", fmt::join(places, " and "));
}

class VolumeLocator {
 public:
  VolumeLocator(PlanDraft& draft, const WantedVolume& volume)
      : draft_(draft),
        state_(draft.state),
        stack_(draft.request.stack),
        volume_(volume),
        changes_(draft.plan.changes),
        rows_(copies_of(state_.volumes, volume.name)),
        storage_(rows_.empty() ? volume.declared.front() : rows_.front().second.storage),
        adoption_(draft.adoption_of(volume)) {
    draft.is_chosen(draft.request.choices.foreign_writers, volume);
  }

  void locate() {
    if (draft_.is_chosen(draft_.request.choices.new_volumes, volume_)) {
      renew();
    } else if (!keep_rows()) {
      look_for_data();
      const bool is_undecided = rows_.empty() && draft_.refusals.contains(volume_.name);
      if (is_undecided && draft_.request.choices.stops_if_missing) record_as_missing();
    }
    point_mounts();
  }

 private:
  void refuse(const std::string& text) { draft_.refusals.emplace(volume_.name, text); }

  std::string new_choice() const {
    return fmt::format("--new-volume {} to start with an empty volume", volume_.name);
  }

  bool is_ours(const FoundCopy& copy) const {
    if (volume_.is_external) return true;
    if (!copy.storage.drive.empty()) {
      return copy.storage == storage_ || copy.storage == volume_.declared.front();
    }
    const Texts& labels = copy.state.labels;
    if (project_of_volume(labels) == stack_) return true;
    if (labels.contains(kClusterLabel)) {
      return labels.at(kClusterLabel) == core::text_of(state_.cluster.identity);
    }
    // Early releases created volumes without labels.
    return labels.empty() && homes_of_stack().contains(member_named(state_, copy.key.node));
  }

  std::set<core::NodeId> homes_of_stack() const {
    std::set<core::NodeId> nodes;
    for (auto at = state_.homes.lower_bound({stack_, "", 0});
         at != state_.homes.end() && at->first.stack == stack_; ++at) {
      nodes.insert(at->second);
    }
    return nodes;
  }

  bool may_have_data(const VolumeKey& key, const VolumeRow& row) const {
    if (row.phase != VolumePhase::expected) return !draft_.is_lost(key, row);
    const auto found = draft_.reported(key, row.storage);
    return row.job != core::Index{} || (row.is_inferred && (!found || found->exists));
  }

  /// Returns whether a row has the data. A missing copy that is back in its place counts.
  bool keep_rows() {
    bool has_data = false;
    for (const auto& [key, row] : rows_) {
      const auto found = draft_.reported(key, row.storage);
      const bool is_back = row.phase == VolumePhase::missing && found && found->exists &&
                           (!found->is_empty || is_ours({key, row.storage, *found}));
      if (is_back) changes_.put.try_emplace(key, row).first->second.phase = VolumePhase::present;
      has_data = has_data || is_back || may_have_data(key, row);
    }
    if (has_data && adoption_ && !adoption_->empty()) {
      choose_rows();
    } else if (has_data) {
      warn_of_unrecorded();
    }
    return has_data;
  }

  /// The copies with data that have no row. A node may have been down when the volume was created.
  FoundCopies unrecorded_copies() const {
    FoundCopies found = found_copies();
    std::erase_if(found, [this](const FoundCopy& copy) {
      const auto row = state_.volumes.rows.find(copy.key);
      return copy.state.is_empty ||
             (row != state_.volumes.rows.end() && row->second.storage == copy.storage);
    });
    return found;
  }

  void warn_of_unrecorded() {
    if (volume_.is_of_instance() || volume_.kind == VolumeKind::drive_path) return;
    for (const FoundCopy& copy : unrecorded_copies()) {
      draft_.plan.warnings.push_back(fmt::format(
          "warning: {0} has other data of volume {1}, which the stack does not use; to use it "
          "instead, and keep the present data as a retired copy, pass --adopt-volume {1}={2}",
          location_text(copy.key, copy.storage), volume_.name, copy.place()));
    }
  }

  /// Retires the recorded data in favor of the copies that the user has named.
  void switch_to_unrecorded() {
    FoundCopies found = unrecorded_copies();
    std::erase_if(found, [this](const auto& one) { return !adoption_->contains(one.place()); });
    if (found.empty()) {
      return refuse(
          fmt::format("is on {}, and {} has reported no other data of it; to relocate it, run "
                      "`clouduler volume move`",
                      location_text(rows_.front().first, storage_), *adoption_->begin()));
    }
    for (const auto& [key, row] : rows_) {
      changes_.put.erase(key);
      if (may_have_data(key, row) && may_retire(key, row)) changes_.retired.push_back(key);
    }
    adopt(std::move(found));
  }

  /// Assigns the stack's instances to the rows that the user has named.
  void choose_rows() {
    std::vector<VolumeKey> chosen;
    for (const auto& [key, row] : rows_) {
      const bool is_named = adoption_->contains(FoundCopy{key, row.storage, {}}.place());
      if (is_named) chosen.push_back(key);
    }
    if (chosen.empty()) {
      if (volume_.is_of_instance()) return;  // The place is a service.
      return switch_to_unrecorded();
    }
    for (const auto& [key, row] : rows_) {
      std::erase_if(changes_.put.try_emplace(key, row).first->second.users,
                    [this](const InstanceKey& user) { return user.stack == stack_; });
    }
    assign_users(chosen);
  }

  FoundCopies found_copies() const {
    std::set<Storage> storages(volume_.elsewhere.begin(), volume_.elsewhere.end());
    storages.insert({storage_, volume_.declared.front()});
    FoundCopies copies;
    for (const Storage& storage : storages) {
      std::set<VolumeKey> keys;
      for (const auto& [node, reports] : draft_.survey) {
        keys.insert(copy_on(state_, volume_.name, storage, node));
      }
      for (const VolumeKey& key : keys) {
        auto found = draft_.reported(key, storage);
        if (!found || !found->exists || is_being_retired(state_.volumes, key, storage)) continue;
        copies.push_back({key, storage, std::move(*found)});
      }
    }
    return copies;
  }

  void look_for_data() {
    FoundCopies found = found_copies();
    const bool exists = !found.empty();
    const bool had_data = std::ranges::any_of(
        rows_, [this](const auto& row) { return draft_.is_lost(row.first, row.second); });
    if (adoption_ && !adoption_->empty()) {
      std::erase_if(found, [this](const auto& one) { return !adoption_->contains(one.place()); });
      if (found.empty()) {
        return refuse(
            fmt::format("cannot be adopted, because {} has not reported it", *adoption_->begin()));
      }
    } else if (std::ranges::any_of(found, &FoundCopy::has_data)) {
      std::erase_if(found, [](const FoundCopy& one) { return !one.has_data(); });
    } else {
      keep_usable_empty_copy(found, had_data);
    }
    if (!found.empty()) return adopt(std::move(found));
    if (had_data) return;
    // An instance's volume without data got its name from this cluster, so no backup has it.
    const bool is_missing = !exists && !volume_.is_of_instance();
    if (draft_.request.choices.stops_if_missing && is_missing) return record_as_missing();
    create(exists);
  }

  /// An empty volume has no data to follow, but Docker must have an external one.
  void keep_usable_empty_copy(FoundCopies& found, bool had_data) const {
    const bool is_needed = volume_.is_external && found.size() < state_.nodes.size();
    if (had_data ? !adoption_ : !is_needed) found.clear();
    const bool is_global = std::ranges::any_of(volume_.services, [this](const std::string& name) {
      return draft_.request.spec.services.at(name).is_global;
    });
    std::ranges::stable_partition(found, [this](const FoundCopy& one) { return is_allowed(one); });
    if (found.size() > 1 && !is_global) found.resize(1);
  }

  bool is_allowed(const FoundCopy& copy) const {
    return std::ranges::any_of(volume_.services, [&](const std::string& service) {
      return allows_node(state_, draft_.request.spec.services.at(service), copy.key.node);
    });
  }

  /// Whether the instances leave a choice between the copies.
  bool is_ambiguous(const FoundCopies& found) const {
    const auto differs = [&](const FoundCopy& one) { return one.storage != found.front().storage; };
    if (std::ranges::any_of(found, differs)) return true;
    return std::ranges::any_of(volume_.services, [&](const std::string& name) {
      const ServiceSpec& service = draft_.request.spec.services.at(name);
      const auto usable = std::ranges::count_if(
          found, [&](const FoundCopy& one) { return allows_node(state_, service, one.key.node); });
      return !service.is_global && usable > std::max<std::ptrdiff_t>(service.replicas, 1);
    });
  }

  void adopt(FoundCopies found) {
    if (std::ranges::any_of(found, [this](const FoundCopy& one) { return is_allowed(one); })) {
      std::erase_if(found, [this](const FoundCopy& one) { return !is_allowed(one); });
    }
    if (is_ambiguous(found)) {
      Words options;
      for (const FoundCopy& copy : found) options.push_back(volume_.name + "=" + copy.place());
      return refuse(
          fmt::format("has different copies on {}. Pass --adopt-volume {} to use that copy, or {}",
                      places_text(found), fmt::join(options, " or "), new_choice()));
    }
    const auto is_trusted = [this](const FoundCopy& one) { return is_ours(one); };
    if (!adoption_ && !std::ranges::all_of(found, is_trusted)) {
      return refuse(
          fmt::format("has data on {}, but {}. Pass --adopt-volume {} to use that data, "
                      "or {}",
                      places_text(found), doubt_text(found), volume_.name, new_choice()));
    }
    storage_ = found.front().storage;
    VolumeRow row =
        rows_.empty() ? VolumeRow{.kind = volume_.kind, .stack = stack_} : rows_.front().second;
    row.phase = VolumePhase::present;
    row.storage = storage_;
    row.is_labelled = false;
    if (!volume_.is_of_instance()) row.users.clear();
    std::vector<VolumeKey> keys;
    for (const FoundCopy& copy : found) {
      keys.push_back(copy.key);
      changes_.put[copy.key] = row;
    }
    for (const auto& [key, old] : rows_) {
      const bool is_retired = std::ranges::count(changes_.retired, key) > 0;
      if (!changes_.put.contains(key) && !is_retired) changes_.dropped.push_back(key);
    }
    if (!volume_.is_of_instance()) assign_users(keys);
    draft_.adopted.insert(volume_.name);
    pass_over_others();
  }

  /// Reports the data under the volume's name that neither has a row nor gets one.
  void pass_over_others() {
    for (const FoundCopy& copy : found_copies()) {
      const auto has_row = [&copy](const VolumeRows& rows) {
        return rows.contains(copy.key) && rows.at(copy.key).storage == copy.storage;
      };
      if (!copy.has_data() || has_row(changes_.put) || has_row(state_.volumes.rows)) continue;
      const std::string location = location_text(copy.key, copy.storage);
      draft_.passed_over.push_back({volume_.name, VolumeAction::left_behind, location,
                                    "another copy is left behind on " + location});
    }
  }

  std::string doubt_text(const FoundCopies& found) const {
    const FoundCopy& copy =
        *std::ranges::find_if(found, [this](const FoundCopy& one) { return !is_ours(one); });
    if (!copy.storage.drive.empty()) return "that is not where this deploy would create it";
    const std::string project = project_of_volume(copy.state.labels);
    return project.empty() ? "no label there names this stack"
                           : fmt::format("its labels name the project {}", project);
  }

  /// Gives each service's replicas the copies that it may use, in order. Requires their `put`.
  void assign_users(const std::vector<VolumeKey>& keys) {
    for (const std::string& name : volume_.services) {
      const ServiceSpec& service = draft_.request.spec.services.at(name);
      std::uint64_t slot = 0;
      for (const VolumeKey& key : keys) {
        if (!allows_node(state_, service, key.node)) continue;
        changes_.put.at(key).users.push_back({stack_, name, service.is_global ? 0 : ++slot});
      }
    }
  }

  void record_as_missing() {
    for (const auto& [key, row] : rows_) changes_.dropped.push_back(key);
    changes_.put[copy_on(state_, volume_.name, storage_, kUnknownNode)] = {
        .kind = volume_.kind, .phase = VolumePhase::missing, .storage = storage_, .stack = stack_};
  }

  /// No data was found. Rows that a placement has added stay, unless the location changes.
  void create(bool exists) {
    if (volume_.is_external && exists) draft_.adopted.insert(volume_.name);
    if (volume_.is_external && !exists) {
      draft_.plan.warnings.push_back(
          fmt::format("warning: no node has the external volume {0}; run `docker volume create "
                      "{0}` on a node, and deploy again",
                      volume_.name));
    }
    const Storage old = std::exchange(storage_, volume_.declared.front());
    for (const auto& [key, row] : rows_) {
      const bool is_stranded =
          !key.node.empty() && member_named(state_, key.node) == core::NodeId{};
      if (is_stranded || old != storage_) changes_.dropped.push_back(key);
    }
    check_new_location();
  }

  void check_new_location() {
    const bool is_mistyped = !storage_.drive.empty() && !is_on_any_node(state_, storage_.drive);
    if (is_mistyped && replaces_a_mount()) {
      return refuse(
          fmt::format("would replace data that is in use, but no node has the drive {}. "
                      "Correct the drive's name, or pass {}",
                      storage_.drive, new_choice()));
    }
    if (!storage_.drive.empty() && volume_.key.empty()) return;
    Words silent;
    for (const auto& [id, node] : state_.nodes) {
      if (draft_.survey.contains(node.name)) continue;
      if (rows_.empty() && homes_of_stack().contains(id) && !state_.stacks.contains(stack_)) {
        return refuse(
            fmt::format("may be on node {}, where this stack had data, and that node did "
                        "not respond. Retry when it is back, or pass {}",
                        node.name, new_choice()));
      }
      silent.push_back(node.name);
    }
    if (silent.empty() || !rows_.empty()) return;
    draft_.plan.warnings.push_back(
        fmt::format("warning: node {} did not respond, and may already have a volume named {}",
                    fmt::join(silent, ", "), volume_.name));
  }

  /// Whether a deployed service has other storage at a path where it would get this volume.
  bool replaces_a_mount() const {
    for (const std::string& service : volume_.services) {
      const auto before = volumes_of(state_, {stack_, service, 1});
      for (const Mount& mount : draft_.request.spec.services.at(service).mounts) {
        const auto is_replaced = [&](const VolumeUse& use) {
          return use.target == mount.target && is_on_any_node_or_local(use.storage);
        };
        const bool is_this = storage_of(draft_.request.spec, stack_, mount) == storage_;
        if (is_this && std::ranges::any_of(before, is_replaced)) return true;
      }
    }
    return false;
  }

  bool is_on_any_node_or_local(const Storage& storage) const {
    return storage.drive.empty() || is_on_any_node(state_, storage.drive);
  }

  /// --new-volume. If some copies are lost, it replaces only those.
  void renew() {
    if (volume_.is_external) {
      return refuse(
          "is external, so a deploy cannot create it; remove `external` from the compose "
          "file, or name another volume");
    }
    const auto is_lost = [this](const auto& row) { return draft_.is_lost(row.first, row.second); };
    const bool has_lost = std::ranges::any_of(rows_, is_lost);
    bool keeps_some = false;
    for (const auto& entry : rows_) {
      const auto& [key, row] = entry;
      if (!may_have_data(key, row)) {
        changes_.dropped.push_back(key);
      } else if (has_lost) {
        keeps_some = true;
        continue;
      } else if (may_retire(key, row)) {
        changes_.retired.push_back(key);
      }
      if (volume_.is_of_instance()) renew_instance_volume(key, row);
    }
    if (!keeps_some && !volume_.is_of_instance()) choose_free_storage();
  }

  bool may_retire(const VolumeKey& key, const VolumeRow& row) {
    if (volume_.kind == VolumeKind::drive_path && volume_.key.empty()) {
      refuse("is a path on a drive that has data; to start empty, mount another path");
      return false;
    }
    if (row.job != core::Index{} || row.phase >= VolumePhase::staged) {
      refuse("is being copied or removed; retry when `clouduler volume ls` shows it as present");
      return false;
    }
    for (const InstanceKey& user : current_users(state_, key)) {
      if (user.stack == stack_) continue;
      refuse(
          fmt::format("is also used by stack {}; to start empty, name another volume", user.stack));
      return false;
    }
    const auto found = draft_.reported(key, row.storage);
    const std::string cluster = core::text_of(state_.cluster.identity);
    for (const StorageUser& user : found.value_or(StorageState()).users) {
      if (user.cluster == cluster) continue;
      refuse(
          fmt::format("cannot be replaced while container {} on {} mounts it; remove that "
                      "container, or name another volume",
                      user.name, location_text(key, row.storage)));
      return false;
    }
    return true;
  }

  /// The row makes the instance wait until the old data has left the volume's name.
  void renew_instance_volume(const VolumeKey& key, VolumeRow row) {
    if (!key.node.empty() && member_named(state_, key.node) == core::NodeId{}) return;
    row.phase = VolumePhase::expected;
    row.is_inferred = false;
    changes_.put[key] = std::move(row);
    std::erase(changes_.dropped, key);
  }

  /// Data that has no row is not ours to rename, so the new volume gets another Docker name.
  void choose_free_storage() {
    storage_ = volume_.declared.front();
    pass_over_others();
    const auto is_in_the_way = [this](const FoundCopy& copy) {
      const bool is_retired = std::ranges::count(changes_.retired, copy.key) > 0 &&
                              state_.volumes.rows.at(copy.key).storage == copy.storage;
      return copy.storage == storage_ && copy.has_data() && !is_retired;
    };
    const std::string owner = volume_at(state_.volumes, address_of(storage_));
    const bool is_taken = owner != volume_.name && !copies_of(state_.volumes, owner).empty();
    if (!is_taken && std::ranges::none_of(found_copies(), is_in_the_way)) return;
    if (!storage_.drive.empty()) {
      return refuse(
          fmt::format("cannot start empty, because {} has other data; move that data "
                      "away, or name another location",
                      address_of(storage_)));
    }
    storage_.path = fmt::format("{}-new-{}", storage_.path, core::raw(state_.applied));
  }

  void point_mounts() {
    if (volume_.is_of_instance()) return;
    const std::string address = address_of(storage_);
    if (volume_at(state_.volumes, address) != volume_.name || !changes_.dropped.empty()) {
      if (address != volume_.name) changes_.aliases[address] = volume_.name;
    }
    for (const std::string& name : volume_.services) {
      const std::vector<Mount>& declared = draft_.request.spec.services.at(name).mounts;
      for (std::size_t i = 0; i < declared.size(); ++i) {
        const auto storage = storage_of(draft_.request.spec, stack_, declared[i]);
        if (!storage || *storage == storage_) continue;
        if (std::ranges::count(volume_.declared, *storage) == 0) continue;
        StackSpec& spec = draft_.plan.spec;
        point_mount_at(storage_, stack_, spec, spec.services.at(name).mounts[i]);
      }
    }
  }

  PlanDraft& draft_;
  const State& state_;
  const std::string& stack_;
  const WantedVolume& volume_;
  VolumeChanges& changes_;
  const std::ranges::subrange<VolumeRows::const_iterator> rows_;
  Storage storage_;  // The decision so far.
  const std::optional<std::set<std::string>> adoption_;
};

}  // namespace

void locate_volume(PlanDraft& draft, const WantedVolume& volume) {
  VolumeLocator(draft, volume).locate();
}

}  // namespace container
