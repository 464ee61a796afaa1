#include "containers/model/quorum/fence.h"

#include <fmt/format.h>

#include <utility>

#include "base/core/encoding/duration.h"
#include "containers/model/quorum/timing.h"

namespace container {

Fence::Fence(std::optional<core::Time> until)
    : state_(until ? FenceState::holding : FenceState::closed),
      because_("this node has not seen a quorum since it started"),
      until_(until) {}

void Fence::see(const Quorum& quorum) {
  if (!quorum_ || quorum.as_of > quorum_->as_of) quorum_ = quorum;
}

bool Fence::has_quorum(core::Time now) const {
  return quorum_ && now - quorum_->as_of <= kRecent;
}

std::optional<core::Time> Fence::deadline(core::Time fence_timeout) const {
  if (state_ == FenceState::holding) return until_;
  if (state_ == FenceState::closed || !quorum_) return std::nullopt;
  return quorum_->as_of + fence_timeout;
}

bool Fence::look(const FenceFacts& facts) {
  if (!facts.is_over.empty()) {
    const bool is_new = state_ != FenceState::closed;
    turn(FenceState::closed, facts.is_over);
    return is_new;
  }
  if (state_ != FenceState::open && may_open(facts)) return turn(FenceState::open, "");
  if (state_ == FenceState::closed) return false;
  // What a node that has just started has applied may be of long ago: it decides nothing.
  if (state_ == FenceState::open && !facts.is_member) {
    return turn(FenceState::closed, "this node was removed from the cluster");
  }
  if (state_ == FenceState::open && facts.is_flagged) {
    return turn(FenceState::closed, "the cluster has marked this node unreachable");
  }
  if (facts.now <= *deadline(facts.fence_timeout)) return false;
  return turn(FenceState::closed,
              fmt::format("no quorum for longer than failover.fence_timeout ({})",
                          core::duration_text(core::ms_of(facts.fence_timeout))));
}

/// Contact is not enough (Q01): the node must also know what was decided while it had none.
bool Fence::may_open(const FenceFacts& facts) {
  if (!has_quorum(facts.now) || facts.now > quorum_->as_of + facts.fence_timeout) return false;
  if (facts.applied < quorum_->committed) {
    because_ = fmt::format("this node is catching up and has applied {} of {} command log entries",
                           core::raw(facts.applied), core::raw(quorum_->committed));
  } else if (!facts.is_member) {
    because_ = "this node is not a member of the cluster";
  } else if (facts.is_flagged) {
    because_ = "the cluster has marked this node unreachable";
  } else if (facts.has_undated_writer) {
    because_ = "a container on this node writes to a replicated drive that the node cannot read";
  } else {
    return true;
  }
  return false;
}

bool Fence::turn(FenceState state, std::string because) {
  state_ = state;
  because_ = std::move(because);
  until_.reset();
  return true;
}

}  // namespace container
