#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <string>
#include <vector>

#include "containers/adapters/raft/replica/raft_storage.h"

namespace sim {

/// The disk of a simulated raft member. What it was told to write is durable, and said to be so,
/// only when `finish_one` is called; what a crash finds unwritten may be there or not.
class MemoryDisk final : public adapters::RaftStorage {
 public:
  /// `now_ms` is the simulation's clock; `busy` is called when there is something to finish.
  MemoryDisk(std::function<std::uint64_t()> now_ms, std::function<void()> busy);

  core::Result<adapters::StoredRaftLog> load() override { return stored_; }
  void start(unsigned interval_ms, std::function<void()> tick) override;
  std::uint64_t now_ms() const override { return now_ms_(); }
  core::Result<void> store_vote(adapters::RaftVote vote) override;
  void write_entries(std::uint64_t first_index, std::vector<adapters::RaftEntry> entries,
                     Done done) override;
  void write_snapshot(adapters::RaftSnapshot snapshot, unsigned kept, Done done) override;
  void close(std::function<void()> closed) override;

  /// Before the first life: a group of these members.
  void bootstrap(const std::vector<adapters::RaftServer>& members);
  /// The same, whose log begins with a snapshot of this content.
  void bootstrap_from(const std::vector<adapters::RaftServer>& members, std::string content);

  /// The next life begins. Of what was not finished the first `kept` requests are durable.
  void crash(std::size_t kept);

  /// Copies what is durable. The result, called between two lives, puts the copy in its place.
  std::function<void()> copy();

  const adapters::StoredRaftLog& durable() const { return stored_; }

  bool is_busy() const { return !requests_.empty(); }
  void finish_one();
  void tick() {
    if (tick_) tick_();
  }

  bool fails = false;                     // The next write does.
  std::function<void()> on_installation;  // A leader's snapshot is about to replace the log.

 private:
  struct Request {
    std::function<void()> write;
    Done done;  // Of a truncation: none.
  };

  void enqueue(std::function<void()> write, Done done);
  std::uint64_t next_index() const { return stored_.first_index + stored_.entries.size(); }
  void put(adapters::RaftSnapshot snapshot, unsigned kept);

  std::function<std::uint64_t()> now_ms_;
  std::function<void()> busy_;
  std::function<void()> tick_;
  adapters::StoredRaftLog stored_;
  std::deque<Request> requests_;
};

}  // namespace sim
