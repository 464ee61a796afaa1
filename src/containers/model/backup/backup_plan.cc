#include "containers/model/backup/backup_plan.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <string_view>
#include <tuple>
#include <utility>
#include <vector>

#include "base/core/check.h"
#include "containers/model/state/event_types.h"

namespace container {
namespace {

// People change several things at once: that is one commit.
constexpr core::Time kGather = std::chrono::seconds(3);
constexpr core::Time kLookAgain = std::chrono::hours(1);
constexpr core::Time kFirstPause = std::chrono::seconds(5);
constexpr core::Time kLongestPause = std::chrono::minutes(10);

constexpr std::size_t kMostTold = 100;  // Changes in the message of one commit.

core::Time pause_after(std::uint32_t failures) {
  core::Time pause = kFirstPause;
  for (std::uint32_t i = 1; i < failures && pause < kLongestPause; ++i) pause *= 2;
  return std::min(pause, kLongestPause);
}

template <class... Args>
std::unexpected<core::Error> refuse_commit(fmt::format_string<Args...> why, Args&&... args) {
  return core::fail(core::Errc::conflict, fmt::format(why, std::forward<Args>(args)...));
}

/// Whether it is about what a backup holds.
bool is_told(const EventRow& event) {
  const EventType* type = find_event_type(event.what);
  return type != nullptr && type->in_backup == InBackup::yes;
}

}  // namespace

core::Time BackupPace::due(const BackupRow& row, core::Time now) {
  if (row.version != version_) return now;
  if (failures_ > 0 || row.saved == row.changed) {
    behind_since_.reset();
    return next_;
  }
  if (!behind_since_) behind_since_ = now;
  return std::min(next_, *behind_since_ + kGather);
}

void BackupPace::on_look(const BackupRow& row, bool has_worked, core::Time now) {
  version_ = row.version;
  failures_ = has_worked ? 0 : failures_ + 1;
  next_ = now + (has_worked ? kLookAgain : pause_after(failures_));
  behind_since_.reset();
}

core::Result<bool> needs_commit(const std::optional<BackupStamp>& head, const BackupStamp& own,
                                const BackupRow& row) {
  if (!head || *head == own) return !head;
  const std::string cluster = core::text_of(head->cluster);
  const bool is_same = head->cluster == own.cluster;
  if (is_same && head->generation == own.generation && head->entry < own.entry) return true;
  if (is_same && head->generation >= own.generation) {
    return refuse_commit(
        "the branch has a newer backup (generation {}, entry {}) than this cluster's state "
        "(generation {}, entry {}). The cluster may be running from an old copy of its data; to "
        "back it up anyway, choose another branch",
        head->generation, head->entry, own.generation, own.entry);
  }
  if (row.place.after == cluster) return true;
  if (!is_same) {
    return refuse_commit(
        "the branch holds the backup of another cluster, {}. Choose another branch or, if that "
        "cluster no longer exists, take over its backup by running `clouduler backup set` with "
        "--after {}",
        head->name, cluster);
  }
  // Only a backup from before a forced quorum recovery is left.
  CHECK(head->generation < own.generation);
  const auto survived = std::tuple(row.survived_generation, core::raw(row.survived));
  if (std::tuple(head->generation, head->entry) <= survived) return true;
  return refuse_commit(
      "the branch has changes that were lost in the forced quorum recovery. Recover them with "
      "`clouduler restore`, then resume backups by running `clouduler backup set` with --after {}",
      cluster);
}

std::string commit_message(const State& state, std::uint64_t after) {
  std::vector<const EventRow*> told;
  for (const EventRow& event : state.events) {
    const std::uint64_t index = core::raw(event.index);
    const bool is_new = index > after && index <= core::raw(state.backup.changed);
    if (is_new && is_told(event)) told.push_back(&event);
  }
  const std::string& name = state.cluster.label;
  const bool has_new_volumes = std::ranges::any_of(state.volumes.rows, [after](const auto& row) {
    return core::raw(row.second.changed) > after;
  });
  if (after != 0 && told.empty() && has_new_volumes) {
    return fmt::format("{}: the volume records changed\n", name);
  }
  if (after == 0 || told.empty()) return fmt::format("{}: full backup\n", name);
  if (told.size() == 1) return fmt::format("{}: {}\n", name, told.front()->text);
  std::string message = fmt::format("{}: {} changes\n\n", name, told.size());
  const std::size_t first = told.size() - std::min(told.size(), kMostTold);
  if (first > 0) message += fmt::format("- {} earlier changes\n", first);
  for (std::size_t i = first; i < told.size(); ++i) {
    message += fmt::format("- {}\n", told[i]->text);
  }
  return message;
}

}  // namespace container
