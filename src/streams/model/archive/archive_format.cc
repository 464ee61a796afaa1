#include "streams/model/archive/archive_format.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/core/encoding/codec.h"
#include "base/core/encoding/crc64.h"
#include "base/core/encoding/number.h"
#include "base/log/sealed.h"

namespace stream {
namespace {

constexpr std::uint8_t kArchiveVersion = 1;
constexpr std::string_view kArchiveRoot = "log/";

/// Removes the text up to and including `separator` from `rest`, and returns it.
std::string_view take_name_part(std::string_view& rest, char separator) {
  const std::string_view part = rest.substr(0, rest.find(separator));
  rest.remove_prefix(std::min(rest.size(), part.size() + 1));
  return part;
}

}  // namespace

std::uint64_t LogSegment::end_checksum() const {
  std::uint64_t running = checksum;
  for (const std::string& entry : entries) running = core::extend_crc64(running, entry);
  return running;
}

std::string encode_segment(const LogSegment& segment) {
  return cmdlog::seal(kArchiveVersion, core::encoded(segment));
}

std::string encode_archived_snapshot(const ArchivedSnapshot& snapshot) {
  return cmdlog::seal(kArchiveVersion, core::encoded(snapshot));
}

core::Result<LogSegment> decode_segment(std::string_view bytes) {
  TRY(const std::string_view body, cmdlog::unseal(kArchiveVersion, kArchiveVersion, bytes));
  return core::decoded<LogSegment>(body);
}

core::Result<ArchivedSnapshot> decode_archived_snapshot(std::string_view bytes) {
  TRY(const std::string_view body, cmdlog::unseal(kArchiveVersion, kArchiveVersion, bytes));
  return core::decoded<ArchivedSnapshot>(body);
}

std::string archive_prefix(core::ClusterIdentity cluster) {
  return fmt::format("{}{}/", kArchiveRoot, core::text_of(cluster));
}

std::string archive_prefix(const LogIdentity& log) {
  return fmt::format("{}{:016x}/", archive_prefix(log.cluster), log.generation);
}

std::string name_of(const ArchiveName& name) {
  return fmt::format("{}{}-{:016x}", archive_prefix(name.log),
                     name.is_snapshot ? "snapshot" : "entries", raw(name.index));
}

std::optional<ArchiveName> parse_archive_name(std::string_view name) {
  if (!name.starts_with(kArchiveRoot)) return std::nullopt;
  std::string_view rest = name.substr(kArchiveRoot.size());
  const auto cluster = core::parse_cluster_identity(take_name_part(rest, '/'));
  const auto generation = core::parse_number<std::uint64_t>(take_name_part(rest, '/'), 16);
  const bool is_snapshot = take_name_part(rest, '-') == "snapshot";
  const auto index = core::parse_number<std::uint64_t>(rest, 16);
  if (!cluster || !generation || !index) return std::nullopt;
  const ArchiveName parsed{{*cluster, *generation}, is_snapshot, core::Index{*index}};
  if (name_of(parsed) != name) return std::nullopt;
  return parsed;
}

std::string archive_reserve_name(core::ClusterIdentity cluster) {
  return archive_prefix(cluster) + "reserve";
}

core::Index first_needed_segment(const std::vector<ArchiveName>& names, const LogIdentity& log,
                                 core::Index snapshot) {
  // A node that loads a snapshot may start a segment inside another, so one more segment is kept.
  std::vector<core::Index> starts;
  for (const ArchiveName& name : names) {
    if (name.log == log && !name.is_snapshot && name.index <= next(snapshot)) {
      starts.push_back(name.index);
    }
  }
  std::ranges::sort(starts);
  return starts.size() < 2 ? core::Index{} : starts[starts.size() - 2];
}

std::vector<ArchiveName> obsolete_archive_objects(const std::vector<ArchiveName>& names,
                                                  const ArchiveName& newest) {
  core::Index fallback{};  // The snapshot before `newest`.
  for (const ArchiveName& name : names) {
    if (name.log == newest.log && name.is_snapshot && name.index < newest.index) {
      fallback = std::max(fallback, name.index);
    }
  }
  if (fallback == core::Index{}) return {};
  const core::Index first_needed = first_needed_segment(names, newest.log, fallback);
  std::vector<ArchiveName> obsolete;
  for (const ArchiveName& name : names) {
    const bool is_earlier_generation =
        name.log.cluster == newest.log.cluster && name.log.generation < newest.log.generation;
    const core::Index kept_from = name.is_snapshot ? fallback : first_needed;
    if (is_earlier_generation || (name.log == newest.log && name.index < kept_from)) {
      obsolete.push_back(name);
    }
  }
  return obsolete;
}

}  // namespace stream
