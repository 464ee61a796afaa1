#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "base/core/result.h"

namespace adapters {

/// How a statement ended that did not succeed.
enum class SqlEnd : std::uint8_t {
  not_sent,  // There was no connection to send it on. Nothing happened.
  unfit,     // The server must not be used: a standby, fsync off. Nothing happened.
  raced,     // Another one has taken that key and committed. Nothing happened.
  blocked,   // Another transaction was in the way for too long. Nothing happened.
  full,      // No room on the server's disk. Nothing happened.
  refused,   // Rolled back for another reason. Nothing happened.
  lost,  // The connection ended, or no answer came in time. It may have happened, or yet happen.
};

/// What kind of end an SQLSTATE says; "" is the end of the connection itself.
SqlEnd end_of(std::string_view sql_state);

struct SqlError {
  SqlEnd end;
  std::string text;  // The server's line and its SQLSTATE.
  bool operator==(const SqlError&) const = default;
};

/// Whether the server exists, and refuses this client or is refused by it. A missing database or
/// table is no such refusal.
bool refuses_access(const SqlError& error);

/// The error for a commit that the server reported as done with a warning (SqlSession::was_warned).
inline SqlError unreplicated_commit() {
  return {SqlEnd::lost, "the commit did not wait for a standby"};
}

/// The error of a call that wanted to do `doing` and that changes something (`lost` is unknown) or
/// only looks (it is unavailable).
enum class SqlUse : std::uint8_t { changes, looks };
core::Error error_of(const SqlError& error, SqlUse use, const std::string& doing,
                     const std::string& place);

}  // namespace adapters
