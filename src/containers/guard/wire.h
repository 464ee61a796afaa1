#pragma once

#include <array>
#include <cstddef>
#include <cstdint>

#include "containers/guard/board.h"

namespace guard {

// What daemon and guard say to each other on a stream socket of one machine, in its own byte order.
// A guard outlives upgrades of the daemon: what is here stays as it is, and what is new gets a new
// deed. docs/internals/guard.md is the page of it.

constexpr std::uint32_t kWireVersion = 1;

enum class Deed : std::uint32_t {
  watch = 1,     // run, time: its grace. Answered with the cgroup parent.
  release = 2,   // run
  kill = 3,      // run. Answered at once: `look` tells when nothing is left.
  renew = 4,     // time: the deadline; flag: it opens.
  look = 5,      // run. Answered with one entry.
  list = 6,      // flag: where to go on. Answered with entries.
  freeze = 7,    // run, time: when it is thawed at the latest; flag: seconds of recovery.
  thaw = 8,      // run. past: the freeze had ended already.
  watchdog = 9,  // Returns Watchdog::timeout_sec() in `next`.
};

struct Request {
  std::uint32_t version = kWireVersion;
  Deed deed = Deed::look;
  std::int64_t time_us = 0;
  std::uint32_t flag = 0;
  std::uint32_t reserved = 0;
  std::array<char, kLongestRun + 1> run{};
};
static_assert(sizeof(Request) == 216);

/// Followed by `size` bytes of text.
struct AnswerHead {
  std::uint32_t version = kWireVersion;
  Verdict verdict = Verdict::done;
  std::int64_t deadline_us = 0;  // As it is after the deed.
  std::uint32_t next = 0;        // Of `list`: where it goes on; 0: nowhere.
  std::uint32_t size = 0;
};
static_assert(sizeof(AnswerHead) == 24);

/// An entry: flags, the length of the name, the name.
constexpr std::uint8_t kPopulated = 1;
constexpr std::uint8_t kKilled = 2;
constexpr std::uint8_t kFrozen = 4;      // By `freeze`, and all its processes have stopped.
constexpr std::uint8_t kRecovering = 8;  // Freezes::is_recovering().

constexpr std::size_t kLongestAnswer = 16 * 1024;

}  // namespace guard
