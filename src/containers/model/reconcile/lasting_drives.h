#pragma once

#include <map>
#include <string>

#include "base/core/time.h"
#include "containers/model/state/node_facts.h"

namespace container {

/// Which drives a node counts on. Storage on a network stands still now and then: only one that
/// cannot be used for long is lost.
class LastingDrives {
 public:
  explicit LastingDrives(core::Time began) : began_(began) {}

  /// Takes in which drives could be used when that was last tried.
  void look(const std::map<std::string, Drive>& usable, core::Time now);

  /// Those that could within `patience`.
  std::map<std::string, Drive> within(core::Time patience, core::Time now) const;

  /// Whether this has looked for so long that what is not within it is lost.
  bool is_sure(core::Time patience, core::Time now) const { return now - began_ > patience; }

  /// Whether the drive has ever been among those that could be used.
  bool has_seen(const std::string& name) const { return rows_.contains(name); }

  /// Since it could be used last, or since this began to look.
  core::Time silence(const std::string& name, core::Time now) const;

 private:
  struct Row {
    Drive drive;
    core::Time seen{};
  };

  core::Time began_;
  std::map<std::string, Row> rows_;
};

}  // namespace container
