#pragma once

#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>

namespace drivers {

/// The kinds of work that a crash must not harm, in the order of the phase file.
enum class Phase : std::uint8_t {
  wal_write,   // Records are on their way into the write-ahead log.
  upload,      // Records are packed and stored as an object.
  commit,      // The command log is told of that object.
  compaction,  // Objects are merged into one.
  snapshot,    // The command log's state is stored.
  trim,        // What nobody needs is dropped from the write-ahead log.
  recovery,    // The logs of earlier lives are taken over and replayed.
};
constexpr std::size_t kPhases = 7;

/// How many of each are under way. In memory that outlives the process when somebody maps a file
/// here, so that a test can tell in what it killed the node.
struct Phases {
  std::array<std::atomic<std::uint64_t>, kPhases> under_way{};
};
static_assert(std::atomic<std::uint64_t>::is_always_lock_free);

/// One more of that phase for as long as it lives; nothing without `phases`.
class PhaseHold {
 public:
  PhaseHold(Phases* phases, Phase phase)
      : count_(phases == nullptr ? nullptr : &phases->under_way[static_cast<std::size_t>(phase)]) {
    if (count_ != nullptr) count_->fetch_add(1, std::memory_order_relaxed);
  }
  ~PhaseHold() {
    if (count_ != nullptr) count_->fetch_sub(1, std::memory_order_relaxed);
  }
  PhaseHold(const PhaseHold&) = delete;
  PhaseHold& operator=(const PhaseHold&) = delete;

 private:
  std::atomic<std::uint64_t>* count_;
};

}  // namespace drivers
