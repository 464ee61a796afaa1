#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "streams/model/state/view.h"

namespace stream {

/// Limits the spared holders of each kind, and the reasons to wait.
inline constexpr std::size_t kMaxErasureEntries = 1'000;

/// Something that may hold removed records, and that erasure does not change.
struct SparedHolder {
  std::string kind;  // fork, backup, unrecovered_wal, abandoned_wal or abandoned_object.
  std::string name;
  std::string detail;
  bool operator==(const SparedHolder&) const = default;
};

struct ErasureReport {
  std::vector<SparedHolder> spared{};
  std::uint64_t unlisted = 0;  // Spared holders beyond the limit.
};

/// Lists the spared holders. It reads the rows of all streams and objects.
ErasureReport report_erasure(const View& view);

/// Describes the steps that the running round waits for. Empty if no round is running.
std::vector<std::string> erasure_waits(const View& view);

}  // namespace stream
