#include "containers/adapters/raft/raft_bulletin.h"

#include <utility>

namespace adapters {

bool RaftBulletin::publish(const RaftMember& member, core::Index committed, core::Time now) {
  ports::Standing standing = member.standing();
  standing.committed = committed;
  standing.alive_at = now;
  std::vector<ports::Consensus::Progress> progress = member.progress();
  const std::lock_guard lock(mutex_);
  standing_.alive_at = now;
  const bool is_news = standing != standing_;
  standing_ = std::move(standing);
  progress_ = std::move(progress);
  return is_news;
}

ports::Standing RaftBulletin::standing() const {
  const std::lock_guard lock(mutex_);
  return standing_;
}

std::vector<ports::Consensus::Progress> RaftBulletin::progress() const {
  const std::lock_guard lock(mutex_);
  return progress_;
}

}  // namespace adapters
