#include "containers/model/volumes/plan/review_binds.h"

#include <fmt/format.h>

#include <algorithm>

#include "containers/model/volumes/binds/bind_seeds.h"
#include "containers/model/volumes/plan/review_driver.h"
#include "containers/model/volumes/volume_placement.h"

namespace container {
namespace {

/// A checkout often has only placeholders such as `.gitkeep` where another machine has the data.
bool has_source_content(const Mount& mount) {
  if (!mount.upload) return mount.has_upload() || !mount.streamed.empty();
  return std::ranges::any_of(mount.upload->entries,
                             [](const auto& entry) { return !entry.second.content.empty(); });
}

/// `shown` is the source of a bind, or the name of another volume.
void warn_of_separate_copies(PlanDraft& draft, const State& after, const WantedVolume& volume,
                             const std::string& shown) {
  const auto copies = copies_of(after.volumes, volume.name);
  const Storage& storage = copies.empty() ? volume.declared.front() : copies.front().second.storage;
  if (after.drive_ids.contains(storage.drive)) return;
  const bool is_bind = find_bind_mount(after, draft.request.stack, volume.name) != nullptr;
  for (const std::string& name : volume.services) {
    const ServiceSpec& service = draft.plan.spec.services.at(name);
    const auto nodes = std::ranges::count_if(after.nodes, [&](const auto& node) {
      return allows_node(after, service, node.second.name);
    });
    // A global service is meant to have a named volume on each node.
    if (nodes < 2 || (service.is_global ? !is_bind : service.replicas < 2)) continue;
    draft.plan.warnings.push_back(fmt::format(
        "warning: the instances of service {} get a separate copy of {} on each node, and do not "
        "see each other's writes; {}, or use a replicated drive",
        name, shown, is_bind ? "add :ro if they only read it" : "constrain them to one node"));
  }
}

/// Whether the users of the volume would share it under docker compose, and may be on any node.
bool is_shared_under_compose(const StackSpec& spec, const WantedVolume& volume) {
  return spec.has_compose_defaults && !spec.is_swarm && volume.kind == VolumeKind::named &&
         !volume.declared.empty();
}

class BindReviewer {
 public:
  BindReviewer(PlanDraft& draft, const State& after, const WantedVolume& volume, const Mount& mount)
      : draft_(draft),
        after_(after),
        stack_(draft.request.stack),
        volume_(volume),
        digest_(seed_digest(mount)),
        previous_(deployed_seed(draft.state, stack_, volume.name)),
        source_(deployed_source(draft.state, stack_, volume.name)),
        has_content_(has_source_content(mount)) {
    is_sent_ = draft.request.is_rollback && mount.has_upload();
    for (const std::string& source : draft.request.sent_sources) {
      if (!is_bind_source(source, volume.name)) continue;
      source_ = source;
      is_sent_ = !draft.request.choices.stops_if_missing;
    }
  }

  void review() {
    if (is_sent_ && has_content_) draft_.plan.followed.push_back(volume_.name);
    for (VolumeOutcome& outcome : draft_.plan.outcomes) {
      if (outcome.name != volume_.name) continue;
      outcome.source = source_;
      if (outcome.action == VolumeAction::created && is_streamed_seed(digest_)) {
        outcome.text = "new; its files are sent before its first container starts";
      }
    }
    for (const auto& [key, row] : copies_of(after_.volumes, volume_.name)) review_copy(key, row);
    warn_of_separate_copies(draft_, after_, volume_, source());
  }

 private:
  const std::string& source() const { return source_.empty() ? volume_.name : source_; }

  void review_copy(const VolumeKey& key, const VolumeRow& row) {
    const bool is_new = row.phase == VolumePhase::expected && !row.is_inferred;
    if (is_new && is_sent_ && !has_content_ && is_streamed_seed(row.seed.digest)) {
      draft_.refusals.emplace(
          volume_.name,
          fmt::format("has not received {0} yet, and {0} is now missing or empty. Restore it, or "
                      "pass --new-volume {1} to start with an empty volume",
                      source(), volume_.name));
    }
    const std::string& seeded = row.seed.digest.empty() ? previous_ : row.seed.digest;
    if (row.phase == VolumePhase::missing || seeded.empty() || seeded == digest_) return;
    const std::string location = location_text(key, row.storage);
    if (is_sent_ && has_content_ && may_follow(after_.stacks.at(stack_), row, digest_)) {
      return mark(is_new ? "" : location, SourceAction::follow,
                  is_new ? ""
                         : "; its source has changed, so its containers restart, and the new files "
                           "replace its data unless that was modified");
    }
    if (is_new || row.seed.wanted == digest_) return;
    const bool is_changed_now = !previous_.empty() && previous_ != digest_;
    if (is_sent_ && has_content_) {
      keep_data(location, "has changed", why_kept(row));
      mark(location, SourceAction::keep, "; the changes of its source are not applied");
    } else if (is_sent_ && is_changed_now) {
      keep_data(location, "is missing or empty", "an empty source replaces nothing");
    } else if (is_changed_now && has_content_) {
      keep_data(location, "differs in this version of the stack",
                "only `clouduler stack deploy` applies a source");
    }
  }

  std::string why_kept(const VolumeRow& row) const {
    if (row.seed.is_modified) return "the data was modified after its upload";
    if (is_streamed_seed(row.seed.digest)) return "a large source is sent only once";
    if (!after_.stacks.at(stack_).follows_sources) {
      return "the stack was created before format level 9";
    }
    return "the data is not from a known upload";
  }

  void keep_data(const std::string& location, const char* change, const std::string& why) {
    draft_.plan.warnings.push_back(
        fmt::format("warning: {} {}, but volume {} on {} keeps its data: {}", source(), change,
                    volume_.name, location, why));
  }

  /// Without a location, it marks the outcome of a volume that has no data yet.
  void mark(const std::string& location, SourceAction action, const char* text) {
    for (VolumeOutcome& outcome : draft_.plan.outcomes) {
      if (outcome.name != volume_.name || outcome.action == VolumeAction::left_behind) continue;
      if (location.empty() ? outcome.action != VolumeAction::created
                           : outcome.location != location) {
        continue;
      }
      outcome.source_action = action;
      outcome.services = volume_.services;
      outcome.text += text;
    }
  }

  PlanDraft& draft_;
  const State& after_;
  const std::string& stack_;
  const WantedVolume& volume_;
  const std::string digest_;
  const std::string previous_;  // The source's digest in the deployed version; empty: none.
  std::string source_;
  const bool has_content_;
  bool is_sent_ = false;  // The request has the source's files, and may replace data.
};

}  // namespace

void review_bind(PlanDraft& draft, const State& after, const WantedVolume& volume) {
  const Mount* mount = find_bind_mount(after, draft.request.stack, volume.name);
  if (mount != nullptr) {
    BindReviewer(draft, after, volume, *mount).review();
  } else if (is_shared_under_compose(draft.plan.spec, volume) && !involves_driver(after, volume)) {
    warn_of_separate_copies(draft, after, volume, "volume " + volume.name);
  }
}

}  // namespace container
