#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "base/core/result.h"

namespace guard {

/// The cgroups of one node's runs, in every hierarchy that the machine has. Whatever kills or looks
/// neither allocates nor waits.
///
/// With cgroup v2, also beside v1, a run is frozen and killed as a whole and stays frozen, so that
/// what is started in it later does nothing until it is killed, too. With the freezer of v1 alone a
/// frozen process does not die: there a run is thawed for the moment in which every process has its
/// SIGKILL.
class Cgroups {
 public:
  /// `group` names the node on this machine. With `has_slices` the engine has systemd make its
  /// cgroups, and names of parents are those of slices.
  ///
  /// unavailable: there is no hierarchy in which a run could be killed.
  static core::Result<Cgroups> open(const std::string& group, bool has_slices);

  /// Shows that a process in a run is frozen and killed (rule Q36).
  core::Result<void> prove() const;

  /// The parent to have a container of this run created under.
  std::string parent_of(std::string_view run) const;

  /// The systemd unit of a run, where there are slices.
  static std::string slice_of(const std::string& group, std::string_view run);

  bool make(std::string_view run) const;

  /// False: something is in it.
  bool remove(std::string_view run) const;

  /// Freezes and kills all that is in it. What has died is gone a moment later.
  void kill(std::string_view run) const;

  /// Begins to stop the run's processes, or lets them continue. A frozen run can be killed.
  void set_frozen(std::string_view run, bool is_frozen) const;

  /// Whether all processes of a run that is being frozen have stopped.
  bool is_frozen(std::string_view run) const;

  /// With an empty name: whether something is in any run.
  bool is_populated(std::string_view run) const;

  /// The runs that have a cgroup.
  std::vector<std::string> found() const;

  /// Moves this process into a cgroup of its own, out of the daemon's, with whose unit it would
  /// end.
  void leave_the_daemon() const;

 private:
  /// A path below a hierarchy's root, on the stack.
  struct Path {
    std::array<char, 1024> text{};
    std::size_t size = 0;
    void add(std::string_view part);
    const char* c_str() const { return text.data(); }
  };

  Path path_of(std::string_view run, std::string_view file = {}) const;
  bool has_text(int root, const Path& path, std::string_view text) const;
  /// Whether the run's processes are only in the v1 hierarchy.
  bool needs_freezer(std::string_view run) const;
  bool write(int root, const Path& path, std::string_view text) const;

  std::vector<int> roots_;  // Directories, open for good: this process never closes them.
  int unified_ = -1;        // Of them, that of v2.
  int freezer_ = -1;        // And that of v1's freezer.
  std::string group_;
  bool has_slices_ = false;
};

}  // namespace guard
