#include "streams/node/fsck/checker.h"

#include <fmt/format.h>

#include <utility>

namespace drivers {

using core::Errc;
using ports::Task;

namespace {

constexpr std::size_t kEntriesAtOnce = 256;

}  // namespace

void Checker::add_all(const std::vector<Finding>& found) {
  for (const Finding& one : found) sink_.add(one);
}

void Checker::note(std::string what, std::string place, std::string rule) {
  sink_.add(Finding{false, std::move(what), std::move(place), std::move(rule), {}});
}

Task<core::Result<void>> Checker::check_log() {
  auto snapshot = co_await log_.load_snapshot();
  if (!snapshot && snapshot.error().code != Errc::corrupt) {
    co_return std::unexpected<core::Error>(snapshot.error());
  }
  if (!snapshot) {
    sink_.add(Finding{true, "command log", "snapshot", snapshot.error().context, {}});
  } else if (*snapshot) {
    for (const std::string& part : (*snapshot)->parts) sink_.counts().bytes += part.size();
    add_all(audit_.begin_with(**snapshot));
  }
  CO_TRY_VOID(co_await read_entries());
  view_ = audit_.view();
  add_all(audit_.finish());
  if (!audit_.is_whole()) {
    note("command log", fmt::format("entry {}", raw(view_->applied)),
         "this is the last usable entry; write-ahead logs and data objects are checked against it, "
         "so findings about later changes may be wrong");
  }
  co_return core::Result<void>();
}

/// Whether the log was shortened behind a newer snapshot while it was looked at. Without this the
/// state would be one of the past, whose objects are gone.
Task<core::Result<bool>> Checker::begin_with_newer() {
  const auto snapshot = co_await log_.load_snapshot();
  if (!snapshot && snapshot.error().code != Errc::corrupt) {
    co_return std::unexpected<core::Error>(snapshot.error());
  }
  const bool is_newer = snapshot && *snapshot && (*snapshot)->index > audit_.last();
  if (is_newer) add_all(audit_.begin_with(**snapshot));
  co_return is_newer;
}

Task<core::Result<void>> Checker::read_entries() {
  for (;;) {
    auto entries = co_await log_.read(audit_.last(), kEntriesAtOnce);
    const bool is_gap =
        entries ? !entries->empty() && entries->front().index != next(audit_.last())
                : entries.error().code == Errc::corrupt || entries.error().code == Errc::not_found;
    if (is_gap) {
      CO_TRY(const bool goes_on, co_await begin_with_newer());
      if (goes_on && sink_.goes_on()) continue;
    }
    if (!entries) {
      const Errc code = entries.error().code;
      if (code != Errc::corrupt && code != Errc::not_found) {
        co_return std::unexpected<core::Error>(entries.error());
      }
      const std::string place = fmt::format("entry {}", raw(next(audit_.last())));
      sink_.add(Finding{true, "command log", place, entries.error().context, {}});
      co_return core::Result<void>();
    }
    if (entries->empty() || !sink_.goes_on()) co_return core::Result<void>();
    for (const ports::LogEntry& entry : *entries) {
      sink_.counts().entries += 1;
      sink_.counts().bytes += entry.payload.size();
      add_all(audit_.add(entry));
    }
  }
}

}  // namespace drivers
