#include "streams/model/archive/log_tail.h"

#include <algorithm>
#include <array>
#include <type_traits>
#include <utility>
#include <variant>

#include "base/core/check.h"
#include "base/core/encoding/cbor.h"
#include "streams/model/state/command.h"

namespace stream {
namespace {

// The version, the checksum and the service come before the command (base/log/entry.h).
constexpr std::size_t kEntryHeaderBytes = 6;

template <class T, class... Others>
constexpr bool kIsOneOf = (std::is_same_v<T, Others> || ...);

template <class T>
constexpr EntryRole role_of_command() {
  if (kIsOneOf<T, cluster::Heartbeat, TouchStreams, NoteArchived, ReportTimeouts, ReportTraffic>) {
    return EntryRole::idle;
  }
  if (kIsOneOf<T, ReserveObjects, CommitObject, AbandonObjects, ForgetObjects, DateStreams,
               ReportBackupCut, ScheduleErasure, BeginErasure, ReportErasedWal, FinishErasure>) {
    return EntryRole::storage;
  }
  if (kIsOneOf<T, CompactObjects>) return EntryRole::merge;
  if (kIsOneOf<T, cluster::RegisterNode, AdoptLife>) return EntryRole::start;
  return EntryRole::essential;
}

template <std::size_t... Kinds>
constexpr auto roles_of_commands(std::index_sequence<Kinds...> /*kinds*/) {
  return std::array{role_of_command<std::variant_alternative_t<Kinds, Command>>()...};
}

constexpr auto kEntryRoles =
    roles_of_commands(std::make_index_sequence<std::variant_size_v<Command>>());

/// The position of the entry's command in `Command`; none if it is unknown.
std::optional<std::size_t> kind_of_entry(std::string_view payload) {
  core::CborReader in(payload.substr(std::min(payload.size(), kEntryHeaderBytes)));
  std::uint64_t items = 0;
  std::uint64_t kind = 0;
  const bool is_known = in.take_array(items) && in.take_unsigned(kind) && kind < kEntryRoles.size();
  return is_known ? std::optional<std::size_t>(kind) : std::nullopt;
}

/// Key compaction is essential, and also moves records as a merge does.
bool is_cleaning_entry(std::string_view payload) {
  static const std::size_t kCleaning = Command(CleanExtents{}).index();
  return kind_of_entry(payload) == kCleaning;
}

}  // namespace

EntryRole role_of_entry(std::string_view payload) {
  const std::optional<std::size_t> kind = kind_of_entry(payload);
  return kind ? kEntryRoles.at(*kind) : EntryRole::essential;
}

void LogTail::reset(core::Index index, std::uint64_t checksum) {
  entries_.clear();
  bytes_ = 0;
  archived_ = index;
  archived_checksum_ = checksum;
}

void LogTail::add(std::string_view payload, std::uint64_t checksum) {
  entries_.push_back({std::string(payload), checksum});
  bytes_ += payload.size();
  const EntryRole role = role_of_entry(payload);
  if (is_shared_ || role != EntryRole::start) last_stored_ = end();
  if (role != EntryRole::idle) last_change_ = end();
  if (role == EntryRole::merge || is_cleaning_entry(payload)) last_merge_ = end();
  if (role == EntryRole::start || role == EntryRole::essential) last_essential_ = end();
}

void LogTail::drop_through(core::Index index) {
  CHECK(index <= end());
  for (; archived_ < index; archived_ = next(archived_)) {
    archived_checksum_ = entries_.front().checksum;
    bytes_ -= entries_.front().payload.size();
    entries_.pop_front();
  }
}

core::Index LogTail::last_stored() const {
  return std::max(archived_, last_stored_);
}

core::Index LogTail::last_change() const {
  return std::clamp(last_change_, archived_, last_stored());
}

core::Index LogTail::last_essential() const {
  return std::clamp(last_essential_, archived_, last_stored());
}

std::optional<std::uint64_t> LogTail::checksum_at(core::Index index) const {
  if (index < archived_ || index > end()) return std::nullopt;
  return index == archived_ ? archived_checksum_
                            : entries_[raw(index) - raw(archived_) - 1].checksum;
}

LogSegment LogTail::segment(const LogIdentity& log, core::Index after, core::Index upto,
                            std::size_t max_bytes) const {
  after = std::clamp(after, archived_, end());
  LogSegment segment{.log = log, .after = after, .checksum = checksum_at(after).value_or(0)};
  for (std::size_t bytes = 0; segment.end() < std::min(upto, end()) && bytes < max_bytes;) {
    segment.entries.push_back(entries_[raw(segment.end()) - raw(archived_)].payload);
    bytes += segment.entries.back().size();
  }
  return segment;
}

}  // namespace stream
