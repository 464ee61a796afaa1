#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "containers/adapters/raft/kept_log.h"
#include "containers/adapters/raft/raft_library.h"
#include "containers/adapters/raft/raft_message.h"

namespace sim {

/// The disk of a simulated raft member. What it was told to write is durable, and said to be so,
/// only when `finish_one` is called; what a crash finds unwritten may be there or not.
class MemoryDisk {
 public:
  /// `now_ms` is the simulation's clock; `busy` is called when there is something to finish.
  MemoryDisk(std::function<std::uint64_t()> now_ms, std::function<void()> busy);
  MemoryDisk(const MemoryDisk&) = delete;
  MemoryDisk& operator=(const MemoryDisk&) = delete;

  raft_io& io() { return io_; }

  /// Before the first life: a group of these members.
  void bootstrap(const std::vector<adapters::RaftServer>& members);
  /// The same, whose log begins with a snapshot of this content.
  void bootstrap_from(const std::vector<adapters::RaftServer>& members, std::string content);

  /// The next life begins. Of what was not finished the first `kept` requests are durable.
  void crash(std::size_t kept);

  /// Copies what is durable. The result, called between two lives, puts the copy in its place.
  std::function<void()> copy();

  /// What is durable, as adapters::ReadStored.
  core::Result<std::uint64_t> read(const adapters::TakeStored& snapshot,
                                   const adapters::TakeStored& command) const;

  bool is_busy() const { return !requests_.empty(); }
  void finish_one();
  void tick() {
    if (tick_ != nullptr) tick_(&io_);
  }

  bool fails = false;  // The next write does.

 private:
  struct Snapshot {
    std::uint64_t index = 0;
    std::uint64_t term = 0;
    std::uint64_t configuration_index = 0;
    std::vector<adapters::RaftServer> servers;
    std::string bytes;
  };
  struct Request {
    std::function<void()> write;      // Of a reader: none.
    std::function<void(int)> answer;  // Of a truncation: none.
  };

  static MemoryDisk& of(raft_io* io) { return *static_cast<MemoryDisk*>(io->impl); }
  void connect();
  void enqueue(std::function<void()> write, std::function<void(int)> answer);
  void append(std::uint64_t first, std::vector<adapters::RaftEntry> entries);
  void truncate(std::uint64_t index);
  void put(Snapshot snapshot, std::uint64_t trailing);
  raft_snapshot* to_library(const Snapshot& snapshot) const;
  int load(raft_term* term, raft_id* vote, raft_snapshot** snapshot, raft_index* start,
           raft_entry** entries, std::size_t* count);

  std::function<std::uint64_t()> now_ms_;
  std::function<void()> busy_;
  raft_io io_{};
  raft_io_tick_cb tick_ = nullptr;

  // Durable.
  std::uint64_t term_ = 0;
  std::uint64_t vote_ = 0;
  std::uint64_t before_ = 0;  // Entries dropped from the front.
  std::deque<adapters::RaftEntry> entries_;
  std::optional<Snapshot> snapshot_;

  std::uint64_t next_ = 1;  // Index of the next entry to be appended, those under way counted.
  std::deque<Request> requests_;
};

}  // namespace sim
