#pragma once

#include <optional>
#include <string>

#include "base/core/ids.h"
#include "base/core/time.h"
#include "containers/model/quorum/evidence.h"

namespace container {

/// What a node may do with containers.
enum class FenceState : std::uint8_t {
  holding,  // Since its start: what runs goes on until the deadline, and nothing else is done
            // (Q25).
  open,
  closed,  // Everything stops, nothing starts.
};

/// What the fence of a node hangs on at one moment.
struct FenceFacts {
  core::Time now{};
  core::Time fence_timeout{};
  core::Index applied{};
  bool is_member = false;   // In the applied state.
  bool is_flagged = false;  // The applied state calls this node unreachable (rule Q21).
  /// The cluster goes on without this node, which may never run anything again; empty: it does not.
  std::string is_over = {};
  /// An earlier process has left a writer on a drive that this one could not read yet. To open
  /// would give it more time (rule Q33).
  bool has_undated_writer = false;
  bool operator==(const FenceFacts&) const = default;
};

/// A node gives up on itself: C06, C10 to C12. A deadline moves on with each proof of a quorum;
/// once it has passed everything stops, until the node knows what became of its work meanwhile.
///
/// Times are of a clock that goes on while the machine is suspended (rule Q06).
class Fence {
 public:
  /// `until`: what an earlier process left may go on until then, as its guard says (rule Q08).
  explicit Fence(std::optional<core::Time> until);

  /// Takes in a proof. An older one than the newest changes nothing.
  void see(const Quorum& quorum);

  /// Looks at the clock and the state. True: the fence's own state has changed.
  bool look(const FenceFacts& facts);

  FenceState state() const { return state_; }
  /// A sentence; empty if it is open.
  const std::string& because() const { return because_; }
  /// The newest proof; none: there was none yet.
  const std::optional<Quorum>& quorum() const { return quorum_; }
  /// C09, C10.
  bool has_quorum(core::Time now) const;
  /// When it closes if nothing is heard; none: it does not run anything.
  std::optional<core::Time> deadline(core::Time fence_timeout) const;

 private:
  bool may_open(const FenceFacts& facts);
  bool turn(FenceState state, std::string because);

  FenceState state_;
  std::string because_;
  std::optional<core::Time> until_;  // While it is holding.
  std::optional<Quorum> quorum_;
};

}  // namespace container
