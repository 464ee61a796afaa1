#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <unordered_set>
#include <vector>

#include "base/core/result.h"
#include "streams/engine/audit/damage.h"
#include "streams/protocol/admin/damage.h"

namespace drivers {

/// One thing that a check found.
struct Finding {
  bool is_damage = true;             // Else it is worth knowing, and nothing is wrong.
  std::string what;                  // "data object", "command log entry".
  std::string place;                 // Its name, and the position if there is one.
  std::string rule;                  // What should hold there and does not.
  std::vector<std::string> streams;  // Whose records are concerned; empty: it is not known.
  bool operator==(const Finding&) const = default;
};

/// `damage: WHAT PLACE: RULE (streams a, b)`, one line.
std::string line_of(const Finding& finding);

std::string line_of(const admin::FsckCounts& counts);

/// What a look at something in use found damaged. A second look finds damage again, at the same
/// place and for the same reason, and does not find again what only changed while it was looked at.
class SeenDamage {
 public:
  void add(const Finding& finding) { seen_.insert(key_of(finding)); }
  bool has(const Finding& finding) const { return seen_.contains(key_of(finding)); }

 private:
  static std::string key_of(const Finding& finding);  // The streams may differ: some end.

  std::unordered_set<std::string> seen_;
};

/// Where findings go as they are made, so that no number of them is kept in memory.
class FindingSink {
 public:
  using Write = std::function<core::Result<void>(const Finding& finding)>;

  /// `is_wanted`: asked now and then; once it says no, the check ends as soon as it can.
  explicit FindingSink(Write write, std::function<bool()> is_wanted = {})
      : write_(std::move(write)), is_wanted_(std::move(is_wanted)) {}

  void add(const Finding& finding);
  admin::FsckCounts& counts() { return counts_; }

  /// The first line that could not be written ends all further writing.
  const core::Result<void>& written() const { return written_; }
  bool goes_on() const { return written_ && (!is_wanted_ || is_wanted_()); }

 private:
  Write write_;
  std::function<bool()> is_wanted_;
  admin::FsckCounts counts_;
  core::Result<void> written_;
};

}  // namespace drivers
