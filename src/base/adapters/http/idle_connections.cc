#include "base/adapters/http/idle_connections.h"

namespace adapters {
namespace {

/// Whoever has sent something in this moment stays, but not everybody is asked for one place.
constexpr int kAsked = 16;

}  // namespace

void IdleConnections::add(Entry& entry, Clock::time_point since) {
  entry.since_ = since;
  entries_.push_back(entry);
  publish();
}

void IdleConnections::remove(Entry& entry) {
  if (!entry.is_linked()) return;
  entries_.erase(entries_.iterator_to(entry));
  publish();
}

bool IdleConnections::close_oldest() {
  for (int i = 0; i < kAsked && !entries_.empty(); ++i) {
    Entry& entry = entries_.front();
    remove(entry);
    if (entry.make_room()) return true;
  }
  return false;
}

void IdleConnections::publish() {
  const auto first = entries_.empty() ? Clock::time_point::max() : entries_.front().since_;
  size_.store(entries_.size(), std::memory_order_relaxed);
  oldest_.store(first.time_since_epoch().count(), std::memory_order_relaxed);
}

}  // namespace adapters
