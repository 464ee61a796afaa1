#include "streams/node/archive/archive_watch.h"

#include <algorithm>
#include <utility>

#include "streams/engine/log/archive_store.h"

namespace drivers {
namespace {

constexpr int kArchiveReadsPerStep = 8;
constexpr core::Time kArchiveRereadInterval = std::chrono::hours(24);

/// The reported snapshot, followed by the segments that can have reported entries after it.
std::vector<stream::ArchiveName> needed_for_recovery(const stream::View& view,
                                                     std::vector<stream::ArchiveName> names) {
  const stream::ArchiveState& state = view.archive;
  const core::Index first = first_needed_segment(names, log_identity(view), state.snapshot);
  std::erase_if(names, [&](const stream::ArchiveName& name) {
    if (name.is_snapshot) return name.index != state.snapshot;
    return name.index < first || name.index > state.upto;
  });
  std::ranges::stable_partition(names, &stream::ArchiveName::is_snapshot);
  return names;
}

}  // namespace

ports::Task<core::Result<std::string>> ArchiveWatch::step(stream::ViewPtr view, core::Time now) {
  if (view->archive.snapshot != listed_.snapshot) {
    audit_.reset();
    queue_.clear();
    damage_.clear();
    is_damaged_ = false;
  }
  if (is_damaged_) co_return std::string();
  if (queue_.empty()) {
    if (now < next_listing_) co_return std::string();
    next_listing_ = now + interval_;
    CO_TRY(const auto names, co_await list_archive(store_, archive_prefix(log_identity(*view))));
    enqueue(*view, needed_for_recovery(*view, names), now);
  }
  view.reset();
  for (int reads = 0; reads < kArchiveReadsPerStep && !queue_.empty(); ++reads) {
    const auto added = co_await read(queue_.front());
    if (!added && !is_damage(added.error())) co_return std::unexpected(added.error());
    // The audit reports the gap that a missing object leaves.
    if (!added && added.error().code != core::Errc::not_found) {
      audit_->add_corrupt(queue_.front());
      corrupt_.insert(name_of(queue_.front()));
      damage_ = added.error().context;
    }
    queue_.pop_front();
  }
  if (!queue_.empty()) co_return std::string();
  for (const Finding& finding : audit_->finish()) {
    if (finding.is_damage) damage_ = finding.place + ": " + finding.rule;
  }
  is_damaged_ = !damage_.empty();
  co_return std::exchange(damage_, {});
}

void ArchiveWatch::enqueue(const stream::View& view, const std::vector<stream::ArchiveName>& names,
                           core::Time now) {
  listed_ = view.archive;
  const auto is_known = [this](const auto& name) { return known_.contains(name_of(name)); };
  const bool has_lost_one = std::ranges::count_if(names, is_known) < std::ssize(known_);
  if (!audit_ || has_lost_one || now >= next_restart_) {
    audit_.emplace(log_identity(view), listed_);
    known_.clear();
    next_restart_ = now + kArchiveRereadInterval;
  }
  audit_->expect_upto(listed_.upto);
  for (const stream::ArchiveName& name : names) {
    if (known_.insert(name_of(name)).second) queue_.push_back(name);
  }
}

ports::Task<core::Result<void>> ArchiveWatch::read(stream::ArchiveName name) {
  if (name.is_snapshot) {
    CO_TRY(const stream::ArchivedSnapshot snapshot, co_await read_snapshot(store_, name));
    audit_->add(snapshot);
  } else {
    CO_TRY(const stream::LogSegment segment, co_await read_segment(store_, name));
    if (const auto finding = audit_->add(segment)) damage_ = finding->place + ": " + finding->rule;
  }
  co_return core::Result<void>();
}

}  // namespace drivers
