#include "base/log/snapshot_parts.h"

#include <fmt/format.h>

#include "base/log/sealed.h"

namespace cmdlog {

void SnapshotParts::end_rows(std::uint8_t kind) {
  if (count_ == 0) return;
  core::CborWriter map;
  map.begin_map(count_);
  put(kind, map.bytes() + rows_.bytes());
  rows_ = core::CborWriter();
  count_ = 0;
}

void SnapshotParts::put(std::uint8_t kind, std::string_view content) {
  std::string body(1, static_cast<char>(kind));
  body += content;
  parts_.push_back(seal(version_, body));
}

core::Result<std::string_view> head_in(std::uint8_t version,
                                       const std::vector<std::string>& parts) {
  if (parts.empty()) return core::fail(core::Errc::corrupt, "the snapshot has no parts");
  TRY(const std::string_view body, unseal(version, version, parts.front()));
  if (body.empty() || body[0] != static_cast<char>(SnapshotParts::kHead)) {
    return core::fail(core::Errc::corrupt,
                      "the first part of the snapshot is not a snapshot header");
  }
  return body.substr(1);
}

core::Result<void> read_rows(
    std::uint8_t version, const std::vector<std::string>& parts,
    const std::function<bool(core::CborReader& in, std::uint8_t kind)>& read) {
  for (std::size_t i = 1; i < parts.size(); ++i) {
    const auto body = unseal(version, version, parts[i]);
    const bool has_kind = body && !body->empty();
    core::CborReader in(has_kind ? body->substr(1) : std::string_view());
    if (has_kind && read(in, static_cast<std::uint8_t>(body->front())) && in.at_end()) continue;
    return core::fail(core::Errc::corrupt, fmt::format("part {} of {}: {}", i + 1, parts.size(),
                                                       body ? in.error() : body.error().context));
  }
  return {};
}

}  // namespace cmdlog
