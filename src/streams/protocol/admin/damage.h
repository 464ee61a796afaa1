#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "base/core/json/fields.h"

// The messages of /admin/fsck and /admin/abandon-objects.

namespace admin {

/// The amounts that a check has read, and the number of corrupt items.
struct FsckCounts {
  std::uint64_t entries = 0;
  std::uint64_t records = 0;
  std::uint64_t objects = 0;
  std::uint64_t bytes = 0;
  std::uint64_t damaged = 0;
};

/// The running check of `clouduler fsck --online`, or the last one.
struct StorageCheck {
  bool running = false;
  std::int64_t ended_at_ms = 0;  // 0: no check has ended since the node started.
  core::Inline<FsckCounts> counts{};
  std::vector<std::string> findings{};  // The first thousand lines.
  std::string failure{};                // Why the check could not run, or empty.
};

struct AbandonRequest {
  static constexpr bool kRefusesNull = true;
  std::optional<std::uint64_t> from{};  // The first object ID to check.
  core::Defaulted<bool> accept_loss{};
  std::optional<std::uint64_t> timeout_ms{};
};

struct DamagedObject {
  std::string name;
  std::string reason;
};

struct AbandonedRange {
  std::string stream;
  std::uint64_t first_offset;
  std::uint64_t last_offset;
  std::string continue_at;
};

struct AbandonPage {
  std::uint64_t checked_objects;
  std::vector<DamagedObject> objects;
  std::vector<AbandonedRange> ranges{};
  core::Nullable<std::uint64_t> next{};
};

}  // namespace admin
