#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "streams/model/state/view.h"

namespace stream {

/// Limits the entries of each kind in an ErasureReport.
inline constexpr std::size_t kMaxErasureEntries = 1'000;

/// Something that may hold removed records, and that erasure does not change.
struct SparedHolder {
  std::string kind;  // fork, backup, unrecovered_wal, abandoned_wal or abandoned_object.
  std::string name;
  std::string detail;
  bool operator==(const SparedHolder&) const = default;
};

struct ErasureReport {
  std::vector<std::string> waiting_for{};  // Of the running round.
  std::vector<SparedHolder> spared{};      // Only while no round is running.
  std::uint64_t unlisted = 0;              // Spared holders beyond the limit.
};

ErasureReport report_erasure(const View& view);

}  // namespace stream
