#pragma once

#include <atomic>
#include <boost/intrusive/list.hpp>
#include <chrono>
#include <cstddef>

namespace adapters {

/// The connections of one listener on one network thread that are between two requests, in the
/// order in which they became so. They are the first to go when others need the room.
class IdleConnections {
 public:
  using Clock = std::chrono::steady_clock;

  class Entry : public boost::intrusive::list_base_hook<> {
   public:
    Entry() = default;
    Entry(const Entry&) = delete;
    Entry& operator=(const Entry&) = delete;

    /// Ends it. False: its next request has come meanwhile, so it stays.
    virtual bool make_room() = 0;

   protected:
    ~Entry() = default;

   private:
    friend class IdleConnections;
    Clock::time_point since_;
  };

  IdleConnections() = default;
  IdleConnections(const IdleConnections&) = delete;
  IdleConnections& operator=(const IdleConnections&) = delete;

  void add(Entry& entry, Clock::time_point since);

  /// Also of one that is not in here.
  void remove(Entry& entry);

  /// Ends the one that has been idle longest.
  bool close_oldest();

  /// Since when the oldest is idle; max if none is. From any thread.
  Clock::time_point oldest() const {
    return Clock::time_point(Clock::duration(oldest_.load(std::memory_order_relaxed)));
  }

  /// How many there are. From any thread.
  std::size_t size() const { return size_.load(std::memory_order_relaxed); }

 private:
  void publish();

  boost::intrusive::list<Entry> entries_;
  std::atomic<std::size_t> size_{0};
  std::atomic<Clock::rep> oldest_{Clock::time_point::max().time_since_epoch().count()};
};

}  // namespace adapters
