#include "containers/model/volumes/plan/review_volume.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "containers/model/reconcile/instance_volumes.h"
#include "containers/model/volumes/volume_placement.h"

namespace container {
namespace {

class VolumeReviewer {
 public:
  VolumeReviewer(PlanDraft& draft, const State& after, const WantedVolume& volume)
      : draft_(draft),
        after_(after),
        stack_(draft.request.stack),
        volume_(volume),
        allows_foreign_(draft.is_chosen(draft.request.choices.foreign_writers, volume)) {}

  void review() {
    bool has_data = false;
    for (const auto& [key, row] : copies_of(after_.volumes, volume_.name)) {
      if (row.phase == VolumePhase::expected && !row.is_inferred) continue;
      has_data = true;
      draft_.is_lost(key, row) ? report_lost(key, row) : report_found(key, row);
    }
    if (!has_data) return report_new();
    for (const std::string& service : volume_.services) check_placement(service);
  }

 private:
  const ServiceSpec& spec_of(const std::string& service) const {
    return draft_.plan.spec.services.at(service);
  }

  void add(VolumeAction action, std::string location, std::string text) {
    draft_.plan.outcomes.push_back({volume_.name, action, std::move(location), std::move(text)});
  }

  /// For a flag in a message.
  const std::string& short_name() const {
    return is_anonymous_volume(volume_.name) && !volume_.key.empty() ? volume_.key : volume_.name;
  }

  void refuse(const std::string& text) { draft_.refusals.emplace(volume_.name, text); }

  /// Whether services of the stack that are not stopped have the volume already.
  bool is_in_use() const {
    const auto row = draft_.state.stacks.find(stack_);
    if (row == draft_.state.stacks.end() || draft_.adopted.contains(volume_.name)) return false;
    if (volume_.is_of_instance()) {
      const auto origin = draft_.origins.find(volume_.name);
      const bool is_renamed = origin != draft_.origins.end();
      return !is_stopped(row->second, is_renamed ? origin->second : *volume_.services.begin());
    }
    return std::ranges::any_of(row->second.spec.services, [&](const auto& service) {
      return !is_stopped(row->second, service.first) &&
             std::ranges::count(volumes_of(draft_.state, {stack_, service.first, 1}), volume_.name,
                                &VolumeUse::name) > 0;
    });
  }

  /// Whether an instance of one of these services would start on the copy.
  bool is_needed(const std::set<std::string>& services, const VolumeKey& key,
                 const VolumeRow& row) const {
    std::set<std::uint64_t> slots{1};
    if (volume_.is_of_instance() && !row.users.empty()) slots.clear();
    for (const InstanceKey& user : row.users) slots.insert(user.slot);
    return std::ranges::any_of(services, [&](const std::string& name) {
      const ServiceSpec& service = spec_of(name);
      if (draft_.request.stopped.contains(name)) return false;
      if (service.is_global) {
        const bool has_node = key.node.empty() || key.node == kUnknownNode ||
                              member_named(after_, key.node) != core::NodeId{};
        return has_node && allows_node(after_, service, key.node);
      }
      return std::ranges::any_of(slots, [&](std::uint64_t slot) {
        return slot <= std::max<std::uint64_t>(service.replicas, 1) &&
               std::ranges::count(copies_for(after_, {stack_, name, slot}, service, key.name), key);
      });
    });
  }

  /// Tells the copies of replicas apart.
  std::string users_text(const VolumeRow& row) const {
    Words names;
    for (const InstanceKey& user : row.users) {
      if (user.slot != 0) names.push_back(text_of(user));
    }
    const bool is_alone = std::ranges::distance(copies_of(after_.volumes, volume_.name)) == 1;
    return is_alone || names.empty() ? "" : fmt::format(" for {}", fmt::join(names, ", "));
  }

  void report_lost(const VolumeKey& key, const VolumeRow& row) {
    const std::string location = location_text(key, row.storage);
    add(VolumeAction::missing, location, "missing; its data was on " + location);
    if (!is_needed(volume_.services, key, row)) return;
    std::string text = fmt::format(
        "had data on {0}, and no node has reported it. Restore it with `clouduler volume import "
        "{1}`, or {2} {1} to start with an empty volume",
        location, volume_.name,
        volume_.is_external ? "create it and pass --adopt-volume" : "pass --new-volume");
    text += other_copy_choice(after_, key);
    if (volume_.with_driver != nullptr) {
      text = fmt::format(
          "was on {}, and no node has reported it. Make sure that no container there uses its "
          "storage, and pass --new-volume {} to create it again with its driver",
          location, volume_.name);
    }
    if (is_in_use()) {
      draft_.plan.warnings.push_back(fmt::format("warning: volume {} {}", volume_.name, text));
    } else if (draft_.request.choices.stops_if_missing) {
      draft_.plan.stops = true;
    } else {
      refuse(text);
    }
  }

  void report_found(const VolumeKey& key, const VolumeRow& row) {
    const std::string location = location_text(key, row.storage);
    if (draft_.adopted.contains(volume_.name)) {
      add(VolumeAction::adopted, location, "adopted on " + location);
    } else if (const auto from = draft_.origins.find(volume_.name); from != draft_.origins.end()) {
      add(VolumeAction::kept, location,
          fmt::format("kept on {}; service {} takes over {} from service {}", location,
                      *volume_.services.begin(), row.target, from->second));
    } else if (volume_.kind == VolumeKind::image && row.kind == VolumeKind::anonymous) {
      add(VolumeAction::left_behind, location,
          fmt::format("left behind on {}, unless the image declares {} as a VOLUME", location,
                      row.target));
    } else if (std::ranges::count(volume_.declared, row.storage) == 0) {
      const Storage& declared = volume_.declared.front();
      add(VolumeAction::kept, location,
          fmt::format("kept on {} instead of {}; `clouduler volume move` moves the data", location,
                      declared.drive.empty() ? "a new Docker volume" : address_of(declared)));
    } else {
      add(VolumeAction::kept, location, "kept on " + location + users_text(row));
    }
    if (!is_in_use() && is_needed(volume_.writers, key, row)) check_writers(key, row);
  }

  void check_writers(const VolumeKey& key, const VolumeRow& row) {
    const std::string cluster = core::text_of(after_.cluster.identity);
    const std::string location = location_text(key, row.storage);
    std::set<std::string> others;
    for (const Run& run : row.writers) {
      const bool stays = !after_.leaving.contains(run) && run.instance.stack != stack_;
      if (stays && !key.node.empty()) others.insert(text_of(run.instance));
    }
    if (!others.empty()) {
      draft_.plan.warnings.push_back(
          fmt::format("warning: volume {} on {} is also written by {} of another stack; stop that "
                      "service unless both may write",
                      volume_.name, location, fmt::join(others, ", ")));
    }
    const StorageState found = draft_.reported(key, row.storage).value_or(StorageState());
    for (const StorageUser& user : found.users) {
      if (user.cluster == cluster || !user.is_writer || allows_foreign_) continue;
      if (!user.is_running) {
        draft_.plan.warnings.push_back(
            fmt::format("warning: the stopped container {} mounts volume {} on {}; remove it, so "
                        "that it cannot start as a second writer",
                        user.name, volume_.name, location));
      } else if (draft_.request.choices.stops_if_missing) {
        draft_.plan.stops = true;
        draft_.plan.warnings.push_back(fmt::format(
            "warning: container {} writes to volume {} on {}; stop it before you start the stack",
            user.name, volume_.name, location));
      } else {
        refuse(
            fmt::format("on {} is written by container {}, which this cluster does not manage. "
                        "Stop that container, or pass --allow-foreign-writers {} if both may "
                        "write",
                        location, user.name, short_name()));
      }
    }
  }

  void report_new() {
    if (draft_.adopted.contains(volume_.name)) return add(VolumeAction::adopted, "", "adopted");
    const Storage& storage = volume_.declared.front();
    const std::string location = storage.drive.empty() ? "" : address_of(storage);
    std::string text = volume_.is_seeded ? "new, with the uploaded files" : "new and empty";
    if (volume_.with_driver != nullptr) text = "new, with driver " + volume_.with_driver->driver;
    if (volume_.is_external) text = "external, and on no node yet";
    add(VolumeAction::created, location, location.empty() ? text : text + " on " + location);
  }

  /// The first instance must get the data, unless another service has that copy by design.
  void check_placement(const std::string& name) {
    const ServiceSpec& service = spec_of(name);
    if (service.is_global) return;
    const auto all = copies_of(after_.volumes, volume_.name);
    if (volume_.is_of_instance()) return check_constraints(name, all.front().first);
    const InstanceKey first{stack_, name, 1};
    const std::vector<VolumeKey> copies = copies_for(after_, first, service, volume_.name);
    if (copies.size() == 1) return check_constraints(name, copies.front());
    if (copies.size() > 1) {
      if (is_in_use()) return;
      return refuse(
          fmt::format("has different copies on nodes {} and {}. Pass --adopt-volume {}={} "
                      "to give service {} one of them",
                      copies[0].node, copies[1].node, volume_.name, copies[0].node, name));
    }
    for (const auto& [key, row] : all) {
      if (row.phase != VolumePhase::present || !current_users(after_, key).empty()) continue;
      draft_.plan.changes.put.try_emplace(key, row).first->second.users.push_back(first);
      return check_constraints(name, key);
    }
    add(VolumeAction::created, "",
        fmt::format("new and empty for service {}, whose constraints exclude node {}", name,
                    all.front().first.node));
  }

  void check_constraints(const std::string& service, const VolumeKey& key) {
    if (allows_node(after_, spec_of(service), key.node)) return;
    if (volume_.kind == VolumeKind::image) {
      VolumeOutcome& outcome = draft_.plan.outcomes.back();
      outcome.action = VolumeAction::left_behind;
      outcome.text = fmt::format("left behind on node {}, which the constraints exclude", key.node);
      return;
    }
    draft_.plan.warnings.push_back(
        fmt::format("warning: service {0} cannot run, because its constraints exclude node {1}, "
                    "which has volume {2}; run `clouduler volume move {2} --to NODE`",
                    service, key.node, volume_.name));
  }

  PlanDraft& draft_;
  const State& after_;
  const std::string& stack_;
  const WantedVolume& volume_;
  const bool allows_foreign_;
};

}  // namespace

void review_volume(PlanDraft& draft, const State& after, const WantedVolume& volume) {
  VolumeReviewer(draft, after, volume).review();
}

}  // namespace container
