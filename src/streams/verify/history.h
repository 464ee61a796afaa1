#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/core/result.h"

namespace app::verify {

// What one keeper (keeper.h) did with its few streams, and what it was told: calls and replies in
// the order in which they happened. Nothing else decides about it, so that a history can be written
// down and judged elsewhere; docs/internals/verify.md has the lines.

enum class Verb : std::uint8_t { create, append, close, trim, remove, read, head };

struct Call {
  Verb verb = Verb::read;
  std::string stream;
  std::string source{};      // create: the stream that is forked, if any...
  std::string offset{};      // ...and where; trim: before this; read: from here.
  std::uint32_t record = 0;  // append: its number, never used twice.
  std::string producer{};    // append: empty for a plain one.
  std::uint64_t epoch = 0;
  std::uint64_t sequence = 0;
  bool operator==(const Call&) const = default;

  bool is_write() const { return verb != Verb::read && verb != Verb::head; }
};

/// No connection: the call did not happen. No answer: it may have.
constexpr unsigned kDown = 0;
constexpr unsigned kLost = 1;

struct Reply {
  unsigned status = kLost;
  bool again = false;    // An earlier try of this call got no answer, and may have happened.
  bool closed = false;   // Stream-Closed.
  bool more = false;     // Not Stream-Up-To-Date.
  bool damaged = false;  // There is something in what was read that is no record.
  std::string at{};      // Stream-Next-Offset; empty if there was none.
  std::vector<std::uint32_t> records{};
  bool operator==(const Reply&) const = default;

  bool is_success() const { return status >= 200 && status < 300; }
  /// Of a write: nobody knows what became of it.
  bool is_unknown() const { return status == kLost || status >= 500; }
};

struct HistoryEvent {
  std::size_t call = 0;
  bool is_reply = false;
  bool operator==(const HistoryEvent&) const = default;
};

class History {
 public:
  std::size_t call(Call call);
  void reply(std::size_t call, Reply reply);

  const std::vector<HistoryEvent>& events() const { return events_; }
  const Call& call_of(std::size_t call) const { return calls_[call].call; }
  /// None: it was never answered.
  const std::optional<Reply>& reply_to(std::size_t call) const { return calls_[call].reply; }
  std::size_t size() const { return calls_.size(); }

  bool operator==(const History&) const = default;

 private:
  struct Entry {
    Call call;
    std::optional<Reply> reply;
    bool operator==(const Entry&) const = default;
  };
  std::vector<Entry> calls_;
  std::vector<HistoryEvent> events_;
};

std::string text_of(std::size_t number, const Call& call);
std::string text_of(std::size_t number, const Reply& reply);

/// Adds what one line says. invalid: it makes no sense here.
core::Result<void> add_line(History& history, std::string_view line);

}  // namespace app::verify
